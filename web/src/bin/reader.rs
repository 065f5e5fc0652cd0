//! Entry point of the worker that reads key files.

fn main() {
    ringlab_workers::worker::start_reader();
}
