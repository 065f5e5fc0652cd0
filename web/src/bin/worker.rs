//! Entry point of the web worker.

fn main() {
    ringlab_workers::worker::start();
}
