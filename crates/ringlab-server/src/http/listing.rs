//! `GET /v1/keys`: listing keys, with or without their values.

use std::time::{Duration, Instant};

use axum::extract::State;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::Response;
use ringlab_client::ListedValues;
use ringlab_core::internal::api::{Bounds, Entry, Listing, ListingArguments};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::body::User;
use super::encoding::{encode_key, encode_sibling, to_json};
use super::keys::json_response;
use super::limits::wait_if;
use super::query::Query;
use super::{AppState, Routes};
use crate::http_error::HttpResult;

/// A page ends early once it has taken this long.
const PAGE_TIME_MAX: Duration = Duration::from_secs(1);
const PARAMETERS: &[&str] = &[
    "prefix", "start", "end", "reverse", "ordered", "values", "limit", "cursor", "r",
];

pub(super) fn routes() -> Routes {
    Routes::default().routes(routes!(list_keys))
}

/// A page of keys. It may be short or empty without being the last.
#[derive(Serialize, ToSchema)]
#[schema(as = KeyPage)]
struct Page {
    /// The keys, percent-encoded.
    keys: Vec<String>,
    /// If they were asked for, the values of each key, in the same order.
    #[serde(skip_serializing_if = "Option::is_none")]
    values: Option<Vec<ListedValues>>,
    /// The cursor of the next page, or null after the last.
    cursor: Option<String>,
}

/// List keys
///
/// Keys come in byte order, and one that exists throughout appears exactly once. Valkey scans the
/// whole store, and sorts only for `start`, `end`, `reverse` or `ordered`. Otherwise its pages come in
/// no order, and may repeat a key.
#[utoipa::path(
    get, path = "/v1/keys", tag = "keys",
    params(
        ("prefix" = Option<String>, Query),
        ("start" = Option<String>, Query, description = "The lowest key, inclusive"),
        ("end" = Option<String>, Query, description = "The upper bound, exclusive"),
        ("reverse" = Option<bool>, Query, description = "Begin with the highest key"),
        ("ordered" = Option<bool>, Query, description = "List in byte order on every store, or fail"),
        ("values" = Option<bool>, Query, description = "Also return each key's values"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 10000,
            description = "Keys per page, by default 1000"),
        ("cursor" = Option<String>, Query,
            description = "From the previous page, whose other parameters must be repeated"),
        ("r" = Option<u32>, Query, minimum = 1,
            description = "Replicas that must answer for each key"),
    ),
    responses((status = 200, description = "One page", body = Page)),
)]
async fn list_keys(State(app): AppState, request: Parts) -> HttpResult<Response> {
    let query = Query::parse(&request.uri, PARAMETERS)?;
    let has_values = query.flag("values")?;
    let mut listing = Listing::new(ListingArguments {
        prefix: query.bytes("prefix")?.unwrap_or_default(),
        bounds: Bounds {
            start: query.bytes("start")?,
            end: query.bytes("end")?,
            reverse: query.flag("reverse")?,
        },
        ordered: query.flag("ordered")?,
        values: has_values,
        cursor: query.raw("cursor").map(str::to_owned),
        limit: query.number("limit", Listing::LIMITS)?,
        quorum: query.quorum()?,
    })?;
    let started = Instant::now();
    let user = User::of(&request);
    let mut reservation = app.buffers.reserve_for(user, 0)?;
    loop {
        let _slot = wait_if(user.permission, &app.limits.read_token.scans).await?;
        let page = app.backend.scan(listing.scan()).await?;
        let has_more = listing.add(page);
        app.buffers.grow(&mut reservation, listing.bytes())?;
        if !has_more || started.elapsed() >= PAGE_TIME_MAX {
            break;
        }
    }
    let (entries, cursor) = listing.finish();
    let body = to_json(&Page {
        keys: entries.iter().map(|entry| encode_key(&entry.key)).collect(),
        values: has_values.then(|| entries.into_iter().map(encode_values).collect()),
        cursor,
    });
    Ok(json_response(StatusCode::OK, reservation.attach(body)))
}

fn encode_values(entry: Entry) -> ListedValues {
    let mut values = ListedValues::default();
    values.siblings = entry.objects.iter().map(encode_sibling).collect();
    (values.context, values.etag) = (entry.context, entry.etag);
    values
}
