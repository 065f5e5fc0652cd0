//! Entry point of the planner's worker.

fn main() {
    ringlab_workers::worker::start_planner();
}
