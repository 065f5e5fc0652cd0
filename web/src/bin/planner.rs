//! Entry point of the planner's worker.

fn main() {
    ringlab_web::worker::start_planner();
}
