//! Serves the board with axum, on the server or the data directory that its argument names.

use axum::extract::State;
use axum::routing::post;
use axum::{Json, Router};
use ringlab::kv::Store;

async fn add<S: Store>(State(store): State<S>, title: String) -> Result<Json<Vec<String>>, String> {
    let titles = app::add_and_finish(&store, &title).await;
    titles.map(Json).map_err(|error| error.to_string())
}

async fn serve<S: Store>(store: S) -> std::io::Result<()> {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    println!("listening on http://{}", listener.local_addr()?);
    axum::serve(
        listener,
        Router::new().route("/", post(add::<S>)).with_state(store),
    )
    .await
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let place = std::env::args()
        .nth(1)
        .ok_or("name a server or a directory")?;
    if place.starts_with("http://") {
        serve(ringlab_client::Client::new(place)?).await?;
    } else {
        serve(ringlab_db::Database::open(place).await?).await?;
    }
    Ok(())
}
