//! Entry point of the dashboard's main thread.

use ringlab_web::app::App;
use ringlab_web::app::stopped;

fn main() {
    stopped::report_panics();
    let root = gloo::utils::document().get_element_by_id("app");
    yew::Renderer::<App>::with_root(root.expect("index.html has the root element")).render();
}
