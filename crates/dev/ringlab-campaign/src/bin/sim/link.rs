//! Replays a dashboard link and prints its history digest.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Error, Write as _};
use std::path::Path;
use std::sync::Arc;

use ringlab_core::keyspace::{Keyspace, KeyspaceBuilder};
use ringlab_core::time::Instant;
use ringlab_sim::internal::dataset::keyfile::KeyFile;
use ringlab_sim::internal::dataset::loading::{Loader, SAMPLE};
use ringlab_sim::internal::dataset::packed::unpack;
use ringlab_sim::internal::dataset::reader::Options;
use ringlab_sim::internal::lab::protocol::{
    FILE_EXTENSION, Fingerprint, KeyIdentity, Link, Watch, format_digest,
};
use ringlab_sim::internal::lab::{Lab, words};
use ringlab_sim::internal::spec::KeySource;

const SMALL_SAMPLE: &[u8] = include_bytes!("../../../../../ringlab-sim/data/npm-downloads-5k.csv");

/// Replays `url`, which may be just the fragment, or the path of a file that holds a run.
pub(crate) fn replay(url: &str, key_file: Option<&str>) -> io::Result<()> {
    let link = read_link(url)?;
    let keyspace = match (link.keys.as_deref().and_then(unpack), key_file) {
        (Some(keyspace), None) => Arc::new(keyspace),
        _ => load_keys(&link, key_file)?,
    };
    let frame = Lab::open(link, keyspace)
        .map_err(Error::other)?
        .frame(&Watch::default());
    let series = frame.series.unwrap_or_default();

    let seconds = |at: Instant| at.since(Instant::ZERO).as_secs_f64();
    let mut out = io::stdout().lock();
    for marker in &series.markers {
        writeln!(
            out,
            "{:10.3} s  {}",
            seconds(marker.at),
            marker.label.escape_debug()
        )?;
    }
    let ok: u64 = series.samples.iter().map(|sample| sample.ok).sum();
    let errors: u64 = series.samples.iter().map(|sample| sample.errors).sum();
    let (end, events) = (seconds(frame.snapshot.now), frame.snapshot.events);
    writeln!(
        out,
        "{end:10.3} s  End: {events} events, {ok} requests served, {errors} failed"
    )?;
    writeln!(out, "digest {}", format_digest(frame.snapshot.history))
}

fn read_link(url: &str) -> io::Result<Link> {
    if Path::new(url)
        .extension()
        .is_some_and(|extension| extension == FILE_EXTENSION)
    {
        let text =
            fs::read_to_string(url).map_err(|error| Error::other(format!("{url}: {error}")))?;
        return Link::from_file(&text).map_err(Error::other);
    }
    let fragment = url.split_once('#').map_or(url, |(_, fragment)| fragment);
    Link::from_fragment(fragment.trim()).map_err(Error::other)
}

fn load_keys(link: &Link, key_file: Option<&str>) -> io::Result<Arc<Keyspace>> {
    let (source, identity) = (&link.spec.keys, link.key_identity.as_ref());
    let sample = |text: &[u8]| read_keys(&mut KeyFile::new("sample.csv", None), text);
    match (source, key_file) {
        (KeySource::Sample, None) => sample(SAMPLE),
        (_, None) if *source == KeySource::small_sample() => sample(SMALL_SAMPLE),
        (_, None) if *source == KeySource::words() => Ok(words::keyspace()),
        (_, None) if *source == KeySource::none() => Ok(Arc::new(KeyspaceBuilder::new(0).finish())),
        (KeySource::Generated(dataset), None) => Ok(Loader::generate(*dataset)
            .map_err(Error::other)?
            .finish()
            .keyspace),
        (KeySource::Own { label, .. }, None) => Err(Error::other(format!(
            "the link was made with the keys in {label:?}: pass that file with --keys"
        ))),
        (KeySource::Own { label, keys }, Some(path)) => {
            let options = identity.and_then(KeyIdentity::options).unwrap_or_default();
            let keyspace = read_linked(path, options, identity.map(|it| it.fingerprint))
                .map_err(|error| Error::other(format!("{path}: {error}")))?;
            let is_same = identity.is_none_or(|it| it.fingerprint == Fingerprint::of(&keyspace));
            match u64::from(keyspace.len()) {
                found if found == *keys && is_same => Ok(keyspace),
                found if found == *keys => Err(Error::other(format!(
                    "{path} has other keys, request counts or sizes than {label:?} had: pass the file that the link was made with"
                ))),
                found => Err(Error::other(format!(
                    "{path} has {found} keys, but the link needs the {keys} keys in {label:?}"
                ))),
            }
        }
        (_, Some(_)) => Err(Error::other("the link uses no key file: leave out --keys")),
    }
}

/// Reads a link's file. If the link does not say how, its fingerprint chooses among the readings.
fn read_linked(
    path: &str,
    options: Options,
    wanted: Option<Fingerprint>,
) -> io::Result<Arc<Keyspace>> {
    let reader = |options| KeyFile::with_options(path, None, options);
    let read = |reader: &mut KeyFile| read_keys(reader, BufReader::new(File::open(path)?));
    let mut first = reader(options);
    read(&mut first).or_else(|error| {
        let cause = error.get_ref().and_then(|cause| cause.downcast_ref());
        let readings = cause.map(|cause| first.readings(cause)).unwrap_or_default();
        let mut keyspaces = readings
            .into_iter()
            .filter_map(|it| read(&mut reader(it.options)).ok());
        keyspaces
            .find(|keys| wanted == Some(Fingerprint::of(keys)))
            .ok_or(error)
    })
}

fn read_keys(reader: &mut KeyFile, mut input: impl BufRead) -> io::Result<Arc<Keyspace>> {
    while let chunk @ [_, ..] = input.fill_buf()? {
        reader.feed(chunk).map_err(Error::other)?;
        let length = chunk.len();
        input.consume(length);
    }
    Ok(reader.complete().map_err(Error::other)?.finish().keyspace)
}
