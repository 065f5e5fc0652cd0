//! Entry point of the web worker.

fn main() {
    ringlab_web::worker::start();
}
