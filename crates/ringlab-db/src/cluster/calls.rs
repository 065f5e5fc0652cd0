//! Answers the requests of other processes.

use std::sync::Weak;

use ringlab_core::internal::protocol::{Lead, Stage};
use ringlab_wire::{AdminRequest, Call, Contact, Discovery, PeerReport, Reply, Request, Response};

use super::view::no_node;
use super::write_logs::WriteLogs;
use super::{ChangeOptions, Edit, NewNode, NodeHost, Peers, View};
use crate::api_error::{ApiResult, Code};
use crate::peer::{Calls, unix_seconds};

pub(super) async fn serve(cluster: Weak<NodeHost>, mut calls: Calls) {
    while let Some((call, mut reply)) = calls.recv().await
        && let Some(cluster) = cluster.upgrade()
    {
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = reply.closed() => {}
                result = cluster.answer(call) => drop(reply.send(result)),
            }
        });
    }
}

impl NodeHost {
    async fn answer(&self, call: Call) -> ApiResult<Reply> {
        let peers = self.nodes.peers().ok_or_else(no_node)?;
        match call {
            Call::Request(request) => self.respond(peers, request).await.map(Reply::Response),
            Call::Report(known) => Ok(Reply::Report(self.peer_report(peers, known)?.into())),
            Call::Index(request) => Ok(Reply::Index(
                self.scans.local_index_slice(peers.local.id, request).await,
            )),
            Call::Writes(position) => {
                WriteLogs::new(&self.nodes)
                    .answer_writes(peers.local.id, position)
                    .await
            }
            _ => {
                Err(Code::Internal.error("the call is unknown; run the same release on every node"))
            }
        }
    }

    async fn respond(&self, peers: &Peers, request: Request) -> ApiResult<Response> {
        match request {
            Request::RetiredReport(_) => {
                Err(Code::Unsupported.error("this request for a report is retired"))
            }
            Request::Slice(slice) => Ok(Response::Slice(
                self.scans.local_slice(peers.local.id, slice).await,
            )),
            Request::Standby(address) => {
                peers.record_offer(address);
                Ok(Response::Members(member_contacts(
                    peers,
                    &self.nodes.view(),
                )))
            }
            Request::Join(address) => {
                let mut change = ChangeOptions::default().request(&Edit::Add(NewNode::default()));
                change.process = Some(address);
                self.admin.administer(AdminRequest::Change(change)).await
            }
            Request::Assign(..) => {
                let Contact { id, address, .. } = &peers.local;
                Err(Code::Conflict.error(format!("{address} is already node {}", id.0)))
            }
            Request::Admin(request) => self.admin.administer_here(request).await,
            Request::Discover => Ok(Response::Discovery(Discovery {
                process: peers.network.process,
                founders: None,
                members: member_contacts(peers, &self.nodes.view()),
            })),
            Request::Stopping(contact) => {
                if let Some(link) = self
                    .nodes
                    .link(contact.id)
                    .filter(|link| link.contact == contact)
                {
                    link.close().await;
                }
                Ok(Response::Done)
            }
        }
    }

    fn peer_report(
        &self,
        peers: &Peers,
        known: Option<(Stage, Option<Lead>)>,
    ) -> ApiResult<PeerReport> {
        let mut view = self.nodes.view();
        let mut node = view.reports.remove(&peers.local.id).ok_or_else(no_node)?;
        // Decoding a layout means building its rings, which is too slow to do at every poll.
        let omitted = node
            .layout
            .take_if(|layout| known == Some((layout.stage(), layout.lead().cloned())));
        let mut links = peers.network.links();
        links.retain(|link| link.is_connected());
        Ok(PeerReport {
            node,
            is_layout_unchanged: omitted.is_some(),
            directory: self.nodes.directory(peers.local.id),
            contacts: member_contacts(peers, &view),
            reaches: links.iter().map(|link| link.contact.id).collect(),
            standby: peers.offers(),
            unix_seconds: Some(unix_seconds()),
        })
    }
}

pub(super) fn member_contacts(peers: &Peers, view: &View) -> Vec<Contact> {
    // In this order, no address is passed on that was withheld when it was read.
    let withheld = peers.network.withheld();
    let mut contacts = peers.network.contacts();
    contacts.retain(|contact| view.layout.has(contact.id) && !withheld.contains(&contact.id));
    contacts
}
