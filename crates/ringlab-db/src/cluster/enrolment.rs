//! Decides which node a starting process runs.
//!
//! | Its directory | The process |
//! |---|---|
//! | has a node | runs it, and asks a member for the addresses if the manifest was lost or has none |
//! | knows fewer members, present or removed, than the options name | may be an old snapshot, so it first waits for a member, or for every listed process |
//! | has a node that is running elsewhere | is a copy, and fails |
//! | is empty, and a member has its address | has lost its disk, so it runs that node and refills |
//! | is empty, like that of every expected process | founds the cluster if its address sorts first |
//! | has no node otherwise | offers itself until a member assigns it an id |
//!
//! Founding takes the word of every expected process, and all must have the same list. So only one
//! of them can found, and it cannot while any other has a node or is unreachable. A process withholds its
//! word if it needs a [`permit`] and has none.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::ClusterId;
use ringlab_wire::{Call, Contact, Discovery, Reply, Request, Response};
use tokio::net::lookup_host;
use tokio::time::sleep;

use super::{DataDir, RequestGate, permit};
use crate::api_error::{ApiResult, Code};
use crate::peer::{Calls, IncomingCall, Network, describe_call_error, unexpected_response};
use crate::{Config, Error, Peering};

const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// How long a process listens before it founds a cluster or serves as its only node. Members that
/// its list omits dial it meanwhile.
const LISTENING_TIME: Duration = Duration::from_secs(2);

pub(super) struct Enrolment<'a> {
    pub(super) network: &'a Arc<Network>,
    pub(super) config: &'a Config,
    pub(super) cluster: ClusterId,
    pub(super) options: &'a Peering,
    pub(super) gate: &'a dyn RequestGate,
}

/// What each address answered. The outer error is that of the connection.
type Survey = BTreeMap<String, io::Result<ApiResult<Discovery>>>;

enum Role {
    Founder,
    /// A member that lost its disk, with the contacts of all members.
    Wiped(NodeId, Vec<Contact>),
}

impl Enrolment<'_> {
    /// Waits until this process has a node, and records the start of its run. Returns `None` if data
    /// appears in the directory meanwhile.
    pub(super) async fn run(
        &self,
        bound: SocketAddr,
        calls: &mut Calls,
        data_dir: &mut DataDir,
    ) -> Result<Option<Contact>, Error> {
        let (config, options) = (self.config, self.options);
        let is_empty = data_dir.known_nodes().is_empty();
        let discovery = |address: Option<&str>| Discovery {
            process: self.network.process,
            founders: options.founders().filter(|_| {
                is_empty && permit::check_shared(config, options, self.cluster, address).is_ok()
            }),
            members: Vec::new(),
        };
        let address = tokio::select! {
            address = self.own_address(bound) => address,
            never = decline_all(calls, || discovery(None)) => match never {},
        };
        let discovery = || discovery(Some(&address));
        if let Some(&id) = data_dir.nodes().first() {
            let (stored, is_lost) = (data_dir.contacts(), data_dir.has_lost_contacts());
            let has_run = !stored.is_empty() || data_dir.layout_version() > 0;
            let removed = self.listed(data_dir.removed()).await;
            data_dir.set_removed(removed.clone());
            let known = data_dir.most_members();
            let lacks_members = known < options.cluster_size(|seed| seed == address);
            // The contacts of former members are kept for a while.
            let is_alone =
                stored.iter().all(|contact| contact.id == id) || (lacks_members && known == 1);
            let preparation = async {
                let contacts = if is_lost {
                    self.fetch_contacts().await
                } else if lacks_members || (has_run && is_alone) {
                    match self.look_for_members(&address, known, &removed).await {
                        Some(members) if is_alone => adopt_members(id, stored, members),
                        // Its peers tell a node of later members, which a restored cluster must refuse.
                        _ => stored,
                    }
                } else {
                    stored
                };
                let original = self.running_original(id, &address, &contacts).await;
                (contacts, original)
            };
            let (contacts, original) = tokio::select! {
                prepared = preparation => prepared,
                never = decline_all(calls, discovery) => match never {},
            };
            if let Some(original) = original {
                let problem = format!(
                    "it is a copy of node {}, which is running at {original}; empty it to run \
                     another node here, or stop that process first to move the node",
                    id.0
                );
                return Err(Error::data(&config.data, problem));
            }
            return data_dir
                .begin_run(id, &address, contacts, options)
                .map(Some);
        }
        let mut seeking = std::pin::pin!(self.seek(&address, data_dir.contacts()));
        let mut checks = tokio::time::interval(RETRY_INTERVAL);
        loop {
            let call = tokio::select! {
                Some(call) = calls.recv() => call,
                _ = checks.tick() => match data_dir.is_replaced() {
                    true => return Ok(None),
                    false => continue,
                },
                role = &mut seeking => return match role? {
                    _ if data_dir.is_replaced() => Ok(None),
                    Role::Founder => {
                        let id = data_dir.found(config)?;
                        tracing::info!("created the cluster");
                        data_dir.begin_run(id, &address, Vec::new(), options).map(Some)
                    }
                    Role::Wiped(id, contacts) => {
                        tracing::warn!(node = id.0, "the data directory is empty; refilling");
                        data_dir.begin_run(id, &address, contacts, options).map(Some)
                    }
                },
            };
            match call {
                (Call::Request(Request::Assign(id, contacts)), reply) if !reply.is_closed() => {
                    let local = data_dir.begin_run(id, &address, contacts, options)?;
                    // The member may report the node as added before it takes requests.
                    self.gate.hold();
                    // If the member has gone, this node is not added and gives its id up.
                    let _ = reply.send(Ok(Reply::Response(Response::Assigned(local.clone()))));
                    return Ok(Some(local));
                }
                call => decline(call, discovery()),
            }
        }
    }

    /// Returns the address that peers dial. On a wildcard, that is the listed one that leads here.
    async fn own_address(&self, bound: SocketAddr) -> String {
        match &self.options.advertise {
            Some(address) => return address.clone(),
            None if !bound.ip().is_unspecified() => return bound.to_string(),
            None => {}
        }
        loop {
            let seeds = self.options.join.iter();
            let mut probes: FuturesUnordered<_> = seeds
                .map(|seed| async move { self.leads_here(seed).await.then_some(seed) })
                .collect();
            while let Some(found) = probes.next().await {
                if let Some(address) = found {
                    tracing::info!(address, "found this process in --join");
                    return address.clone();
                }
            }
            let reason = "no address in --join leads to this process; list it, or add --advertise";
            self.pause(reason.to_owned()).await;
        }
    }

    /// Returns the entries of `--join` that are among `addresses`, or resolve to one of them.
    async fn listed(&self, addresses: &BTreeSet<String>) -> BTreeSet<String> {
        let resolve = async |address: &String| {
            Vec::from_iter(lookup_host(address).await.into_iter().flatten())
        };
        let join = &self.options.join;
        let (listed, others): (BTreeSet<_>, _) = addresses
            .iter()
            .cloned()
            .partition(|address| join.contains(address));
        if others.is_empty() {
            return listed;
        }
        let others = join_all(others.iter().map(resolve)).await.concat();
        let seeds = join.iter().zip(join_all(join.iter().map(resolve)).await);
        let aliases = seeds.filter(|(_, resolved)| resolved.iter().any(|one| others.contains(one)));
        aliases
            .map(|(seed, _)| seed.clone())
            .chain(listed)
            .collect()
    }

    /// Returns the members that a running one lists, or `None` if no member answers within
    /// [`LISTENING_TIME`].
    ///
    /// The directory may be a snapshot from before the cluster grew beyond the `known` members, and
    /// those would form quorums without the others. So if the options name a larger cluster, that
    /// time counts only while every listed process answers, apart from the `removed` ones.
    async fn look_for_members(
        &self,
        address: &str,
        known: u32,
        removed: &BTreeSet<String>,
    ) -> Option<Vec<Contact>> {
        let mut started = Instant::now();
        loop {
            let is_last_try = started.elapsed() >= LISTENING_TIME;
            let mut survey = self.survey().await;
            if let Some(members) = member_lists(&survey).next() {
                return Some(members.clone());
            }
            survey.retain(|seed, _| !removed.contains(seed));
            if let Err(problem) = self.check_not_outgrown(address, known, &survey) {
                self.pause(problem).await;
                started = Instant::now();
            } else if is_last_try {
                return None;
            } else {
                sleep(RETRY_INTERVAL).await;
            }
        }
    }

    /// Fails, with the remedies, if a listed process that has not answered may be a later member.
    fn check_not_outgrown(&self, address: &str, known: u32, survey: &Survey) -> Result<(), String> {
        let process = |seed: &str| Some(survey.get(seed)?.as_ref().ok()?.as_ref().ok()?.process);
        let is_own = |seed: &str| seed == address || process(seed) == Some(self.network.process);
        let others = self.options.join.iter().filter(|seed| !is_own(seed));
        let silent = Vec::from_iter(others.filter_map(|seed| match survey.get(seed)? {
            Ok(Ok(_)) => None,
            Ok(Err(error)) => Some(format!("{seed}: {error}")),
            Err(error) => Some(format!("{seed}: {error}")),
        }));
        if silent.is_empty() || known >= self.options.cluster_size(is_own) {
            return Ok(());
        }
        Err(format!(
            "waiting for peers, because the data directory knows fewer members ({known}) than --join \
             names, and may be a snapshot from before the cluster grew; start them or, if they are \
             not members, take them out of --join and lower any --expect; {}",
            silent.join("; ")
        ))
    }

    /// Returns the previous address of node `id`, if another process still runs it there.
    async fn running_original(
        &self,
        id: NodeId,
        address: &str,
        contacts: &[Contact],
    ) -> Option<String> {
        let has_moved = |contact: &&Contact| contact.id == id && contact.address != address;
        let previous = &contacts.iter().find(has_moved)?.address;
        let found = self.discover(previous).await.ok()?.ok()?;
        // A member lists itself first.
        (found.members.first()?.id == id).then(|| previous.clone())
    }

    /// Asks a member for the contacts that were lost with the manifest.
    async fn fetch_contacts(&self) -> Vec<Contact> {
        loop {
            if let Some(members) = member_lists(&self.survey().await).next() {
                tracing::info!("rebuilt cluster.json");
                return members.clone();
            }
            let reason = "waiting for a member to help rebuild cluster.json; if none knows this \
                          address, add --join";
            self.pause(reason.to_owned()).await;
        }
    }

    /// Looks for a role, and offers the process to the members meanwhile. `known` holds the contacts
    /// of an earlier attempt to join.
    async fn seek(&self, address: &str, known: Vec<Contact>) -> Result<Role, Error> {
        let (started, may_choose) = (Instant::now(), known.is_empty() && !self.options.standby);
        let mut members = known.into_iter().map(|member| member.address).collect();
        loop {
            if may_choose {
                let survey = self.survey().await;
                if let Some(role) = self.former_place(address, &survey).await {
                    return Ok(role);
                }
                let may_be_member = |answer: &ApiResult<Discovery>| {
                    !answer.as_ref().is_ok_and(|found| found.members.is_empty())
                };
                if let Some(founders) = self.options.founders()
                    && !survey.values().flatten().any(may_be_member)
                {
                    // A process that is down may have the data, so that remedy comes first.
                    if survey.values().all(Result::is_ok)
                        && let Err(problem) = permit::check_shared(
                            self.config,
                            self.options,
                            self.cluster,
                            Some(address),
                        )
                    {
                        self.pause(problem).await;
                        continue;
                    }
                    match check_founders(self.network.process, &founders, &survey) {
                        Ok(()) if started.elapsed() >= LISTENING_TIME => return Ok(Role::Founder),
                        Ok(()) => sleep(RETRY_INTERVAL).await,
                        Err(problem) => self.pause(format!("waiting for peers: {problem}")).await,
                    }
                    continue;
                }
            }
            self.pause(self.offer(address, &mut members).await?).await;
        }
    }

    /// Finds the member whose address now leads to this process, and so to no other.
    async fn former_place(&self, address: &str, survey: &Survey) -> Option<Role> {
        let places = member_lists(survey).flat_map(|members| {
            let here = members.iter().filter(|member| member.address == address);
            here.map(move |member| (member, members))
        });
        let (member, members) = places.max_by_key(|(member, _)| (member.id, member.generation))?;
        let is_own = self.leads_here(address).await;
        is_own.then(|| Role::Wiped(member.id, members.clone()))
    }

    /// Asks the members in turn to add this process, and returns what it now waits for. Fails if a
    /// mistake in the options makes that pointless.
    async fn offer(&self, address: &str, members: &mut Vec<String>) -> Result<String, Error> {
        let request = if self.options.standby {
            Request::Standby(address.to_owned())
        } else {
            Request::Join(address.to_owned())
        };
        // With a shared command line, the mistake may be another machine's.
        let is_strict = self.options.expect.is_none();
        let mut problems = BTreeSet::new();
        for seed in [&self.options.join[..], members].concat() {
            let fatal = |cause: &str| Error::Join(format!("{seed}: {cause}"));
            let problem = match self.network.call_once(&seed, request.clone()).await {
                Ok(Ok(Response::Members(contacts))) => {
                    *members = contacts.into_iter().map(|member| member.address).collect();
                    let reason = "standing by for `ringlab node add` or `ringlab node replace`";
                    return Ok(reason.to_owned());
                }
                Ok(Ok(_)) => return Ok("waiting to be added".to_owned()),
                Ok(Err(error)) if is_strict && error.code == Code::BadRequest => {
                    return Err(fatal(&error.to_string()));
                }
                Err(error)
                    if is_strict
                        && error.kind() == ErrorKind::InvalidData
                        && members.is_empty() =>
                {
                    let surface = self.config.option_surface;
                    return Err(fatal(&describe_call_error(&error, surface)));
                }
                Ok(Err(error)) => error.to_string(),
                Err(error) => error.to_string(),
            };
            if seed != address || self.options.join.len() == 1 {
                problems.insert(format!("{seed}: {problem}"));
            }
        }
        let problems = Vec::from_iter(problems).join("; ");
        Ok(format!("cannot join yet: {problems}"))
    }

    /// Asks the listed processes, and the members that have dialled this one, what they are.
    async fn survey(&self) -> Survey {
        let mut addresses = self.network.callers();
        addresses.extend(self.options.join.iter().cloned());
        let answers = join_all(addresses.iter().map(|address| self.discover(address))).await;
        addresses.into_iter().zip(answers).collect()
    }

    async fn leads_here(&self, address: &str) -> bool {
        let answer = self.discover(address).await;
        matches!(answer, Ok(Ok(found)) if found.process == self.network.process)
    }

    async fn discover(&self, address: &str) -> io::Result<ApiResult<Discovery>> {
        let response = self.network.call_once(address, Request::Discover).await?;
        Ok(response.and_then(|response| match response {
            Response::Discovery(discovery) => Ok(discovery),
            _ => Err(unexpected_response()),
        }))
    }

    async fn pause(&self, reason: String) {
        self.gate.refuse(reason);
        sleep(RETRY_INTERVAL).await;
    }
}

/// Returns the contacts of a lone node `id` that has found `members`.
fn adopt_members(id: NodeId, stored: Vec<Contact>, members: Vec<Contact>) -> Vec<Contact> {
    tracing::warn!("found members that the data directory does not know");
    // The node may have been removed since, and then keeps its own contact.
    let is_listed = members.iter().any(|member| member.id == id);
    let own = stored.into_iter().filter(|own| own.id == id && !is_listed);
    own.chain(members).collect()
}

fn member_lists(survey: &Survey) -> impl Iterator<Item = &Vec<Contact>> {
    let answers = survey.values().flatten().flatten();
    let lists = answers.map(|found| &found.members);
    lists.filter(|members| !members.is_empty())
}

/// Fails, with the reasons, unless `process` is the one to found the cluster now.
fn check_founders(process: u64, founders: &[String], survey: &Survey) -> Result<(), String> {
    let (mut processes, mut problems) = (BTreeMap::new(), Vec::new());
    let has_silent = survey.values().any(Result::is_err);
    for (address, answer) in survey {
        let problem = match answer {
            Err(error) => error.to_string(),
            Ok(Err(error)) => error.to_string(),
            Ok(Ok(found)) => match (processes.insert(found.process, address), &found.founders) {
                (Some(other), _) => format!("it is the same process as {other}; list each once"),
                (_, None) if has_silent => continue,
                (_, None) => {
                    "it is not allowed to create a cluster, and knows no member yet; see its log"
                        .to_owned()
                }
                (_, Some(list)) if list != founders => {
                    format!("its --join is {}; give all the same", list.join(","))
                }
                _ => continue,
            },
        };
        problems.push(format!("{address}: {problem}"));
    }
    match founders.first() {
        _ if !problems.is_empty() => Err(problems.join("; ")),
        Some(first) if processes.get(&process) != Some(&first) => {
            Err(format!("{first} is about to create the cluster"))
        }
        _ => Ok(()),
    }
}

async fn decline_all(calls: &mut Calls, discovery: impl Fn() -> Discovery) -> Infallible {
    while let Some(call) = calls.recv().await {
        decline(call, discovery());
    }
    std::future::pending().await
}

/// Answers a call to a process that runs no node yet.
fn decline((call, reply): IncomingCall, discovery: Discovery) {
    // The caller may have given up.
    let _ = reply.send(match call {
        Call::Request(Request::Discover) => Ok(Reply::Response(Response::Discovery(discovery))),
        _ => Err(Code::Unavailable.error("it has not joined a cluster")),
    });
}
