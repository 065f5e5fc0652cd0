//! The routes that export and import a [backup](ringlab_core::store::backup).

mod export;
mod import;

use utoipa_axum::routes;

use super::Routes;

pub(super) fn routes() -> Routes {
    Routes::default()
        .routes(routes!(export::export_keys))
        .routes(routes!(import::import_keys))
}
