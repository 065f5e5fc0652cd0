//! The notice about a file of the dashboard that could not be downloaded.

use yew::prelude::*;

use crate::format::text::reason;
use crate::ui::dom::reload;
use crate::ui::widgets::{Notice, Tone};
use crate::wire::DownloadError;

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    /// A sentence that says what is missing.
    pub subject: AttrValue,
    pub error: DownloadError,
    pub on_retry: Callback<()>,
}

#[component]
pub(crate) fn DownloadNotice(props: &Props) -> Html {
    let error = &props.error;
    html! {
        <Notice tone={Tone::Bad}>
            <div class="row">
                <span>
                    <strong>{ &props.subject }</strong>{ format!(" {}", reason(&error.message)) }
                    if error.is_outdated { { " Reload to continue your run in that release." } }
                </span>
                if error.is_outdated {
                    <button class="button primary" onclick={|_| reload()}>{ "Reload" }</button>
                }
                <button class="button" onclick={props.on_retry.reform(drop)}>{ "Retry" }</button>
            </div>
        </Notice>
    }
}
