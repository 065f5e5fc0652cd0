//! Entry point of the views that are downloaded on demand.

fn main() {
    ringlab_web::app::start_views();
}
