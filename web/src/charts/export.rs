//! Saves a chart as a standalone SVG or PNG file, with its title and legend.

use std::fmt::Write;
use std::iter::successors;

use js_sys::{Function, Promise, Reflect, encode_uri_component};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{Element, HtmlCanvasElement, window};
use yew::{AttrValue, Html, NodeRef, Properties, component, html, use_state_eq};

use super::labels::width_of;
use crate::ui::download::{download, download_url};

const MARGIN: f64 = 16.0;
const TITLE_HEIGHT: f64 = 28.0;
const LEGEND_ROW: f64 = 18.0;
const PNG_SCALE: f64 = 2.0;
/// The attributes that describe shapes. No others are exported.
const GEOMETRY: [&str; 10] = [
    "d",
    "x",
    "y",
    "cx",
    "cy",
    "r",
    "rx",
    "width",
    "height",
    "transform",
];
/// The style properties that become attributes, since the file has no style sheet.
const SHAPE_STYLE: &[&str] = &[
    "fill",
    "fill-opacity",
    "stroke",
    "stroke-opacity",
    "stroke-width",
    "stroke-dasharray",
    "stroke-linejoin",
    "stroke-linecap",
];
const TEXT_STYLE: &[&str] = &["fill", "font-size", "font-weight", "text-anchor"];

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub figure: NodeRef,
    pub title: AttrValue,
}

#[component]
pub(crate) fn ExportButtons(props: &Props) -> Html {
    let has_failed = use_state_eq(|| false);
    let button = |format: &'static str| {
        let (figure, title, has_failed) = (
            props.figure.clone(),
            props.title.clone(),
            has_failed.clone(),
        );
        let onclick = move |_| {
            let (figure, title, has_failed) = (figure.clone(), title.clone(), has_failed.clone());
            spawn_local(
                async move { has_failed.set(save(&figure, &title, format).await.is_none()) },
            );
        };
        let label = format!("Save {} as {format}", props.title);
        html! { <button type="button" class="button quiet small" aria-label={label} {onclick}>{ format }</button> }
    };
    html! {
        <span class="chart-export">
            if *has_failed {
                <span role="alert">{ "The browser could not create the image. Try the other format." }</span>
            }
            { button("SVG") }{ button("PNG") }
        </span>
    }
}

async fn save(figure: &NodeRef, title: &str, format: &str) -> Option<()> {
    let image = Image::of(&figure.cast()?, title)?;
    let name = file_name(title, format);
    match format {
        "PNG" => download_url(&name, &image.png_url().await.ok()?),
        _ => download(&name, "image/svg+xml", image.svg.as_bytes()),
    }
    Some(())
}

pub(super) fn file_name(title: &str, extension: &str) -> String {
    let words = title
        .split(|character: char| !character.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty());
    let words: Vec<_> = ["ringlab"].into_iter().chain(words.take(8)).collect();
    format!("{}.{extension}", words.join("-")).to_ascii_lowercase()
}

struct Image {
    svg: String,
    width: f64,
    height: f64,
}

impl Image {
    fn of(figure: &Element, title: &str) -> Option<Self> {
        let drawing = figure.query_selector("svg").ok()??;
        let dimension = |name| drawing.get_attribute(name)?.parse::<f64>().ok();
        let (mut width, mut height) = (
            dimension("width")?.max(width_of(title) * 1.3),
            dimension("height")?,
        );
        let mut body = String::new();
        children(&drawing).for_each(|child| write_element(&mut body, &child));
        if let Some(legend) = figure.query_selector(".chart-legend").ok()? {
            (width, height) = write_legend(&mut body, &legend, width, height)?;
        }
        let (width, height) = (
            (width + 2.0 * MARGIN).ceil(),
            (height + TITLE_HEIGHT + 2.0 * MARGIN).ceil(),
        );
        let [font, ink, ground] =
            ["font-family", "color", "--ground"].map(|name| style(figure, name));
        let (title, top) = (escape(title), MARGIN + TITLE_HEIGHT);
        let svg = format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" font-family="{font}" font-size="11" fill="{ink}">
<title>{title}</title>
<rect width="100%" height="100%" fill="{ground}"/>
<g transform="translate({MARGIN} {top})">
<text y="-14" font-size="14" font-weight="600">{title}</text>
{body}</g>
</svg>
"#
        );
        Some(Self { svg, width, height })
    }

    async fn png_url(&self) -> Result<String, JsValue> {
        let document = gloo::utils::document();
        let image = document.create_element("img")?;
        image.set_attribute(
            "src",
            &format!("data:image/svg+xml,{}", encode_uri_component(&self.svg)),
        )?;
        let method = |object: &JsValue, name: &str| {
            Reflect::get(object, &name.into())?.dyn_into::<Function>()
        };
        JsFuture::from(Promise::from(method(&image, "decode")?.call0(&image)?)).await?;
        let canvas: HtmlCanvasElement = document.create_element("canvas")?.unchecked_into();
        canvas.set_width((self.width * PNG_SCALE) as u32);
        canvas.set_height((self.height * PNG_SCALE) as u32);
        let context: web_sys::CanvasRenderingContext2d = canvas
            .get_context("2d")?
            .ok_or(JsValue::NULL)?
            .unchecked_into();
        context.scale(PNG_SCALE, PNG_SCALE)?;
        method(&context, "drawImage")?.call3(&context, &image, &0.into(), &0.into())?;
        canvas.to_data_url()
    }
}

fn children(element: &Element) -> impl Iterator<Item = Element> {
    successors(element.first_element_child(), Element::next_element_sibling)
}

/// Returns the computed value of a style property, escaped for XML.
fn style(element: &Element, name: &str) -> String {
    let value = window().and_then(|page| {
        page.get_computed_style(element)
            .ok()??
            .get_property_value(name)
            .ok()
    });
    match value.unwrap_or_default().as_str() {
        "currentcolor" => style(element, "color"),
        value => escape(value),
    }
}

fn write_element(out: &mut String, element: &Element) {
    let tag = element.tag_name();
    let _ = write!(out, "<{tag}");
    for name in GEOMETRY {
        if let Some(value) = element.get_attribute(name) {
            let _ = write!(out, r#" {name}="{}""#, escape(&value));
        }
    }
    let properties = match tag.as_str() {
        "g" | "title" => &[],
        "text" => TEXT_STYLE,
        _ => SHAPE_STYLE,
    };
    for name in properties {
        let _ = write!(out, r#" {name}="{}""#, style(element, name));
    }
    out.push('>');
    if tag == "g" {
        children(element).for_each(|child| write_element(out, &child));
    } else {
        out.push_str(&escape(&element.text_content().unwrap_or_default()));
    }
    let _ = writeln!(out, "</{tag}>");
}

/// Writes the legend in rows below the drawing, and returns the size of both together.
fn write_legend(
    out: &mut String,
    legend: &Element,
    mut width: f64,
    top: f64,
) -> Option<(f64, f64)> {
    let (mut x, mut y) = (0.0, top + LEGEND_ROW);
    for entry in children(legend) {
        let (icon, text) = (entry.first_element_child()?, entry.text_content()?);
        let needed = width_of(&text) + 24.0;
        width = width.max(needed);
        if x + needed > width {
            (x, y) = (0.0, y + LEGEND_ROW);
        }
        let (colour, symbol) = (
            style(&icon, "color"),
            escape(&icon.get_attribute("data-symbol")?),
        );
        let _ = writeln!(
            out,
            r#"<text x="{x:.0}" y="{y}"><tspan fill="{colour}">{symbol}</tspan> {}</text>"#,
            escape(&text)
        );
        x += needed;
    }
    Some((width, y))
}

/// Escapes text for XML, and replaces the characters that XML cannot hold at all.
pub(super) fn escape(text: &str) -> String {
    let is_forbidden =
        |character: char| character.is_control() || matches!(character, '\u{fffe}' | '\u{ffff}');
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
        .replace(is_forbidden, "\u{fffd}")
}
