//! Pairs each level 1 variant with its current form. Nothing needs to be added here for a new variant.

use crate::store::model::config::Parameter;
use crate::store::protocol::{
    AntiEntropyMessage, Event, MembershipMessage, Message, OutcomeSummary, Probe, Refusal,
    SettingsMessage, TimerId, TombstoneGcMessage,
};

use super::message as v1;

/// Converts an enum from and to its namesake in `v1`.
pub(super) trait Level1: Sized {
    type V1;

    fn from_v1(value: Self::V1) -> Self;

    /// Returns `None` for a variant that level 1 lacks.
    fn into_v1(self) -> Option<Self::V1>;
}

/// Implements [`Level1`] from rows of `current = released` variants. Variants whose fields need
/// converting are given as match arms for each direction.
macro_rules! correspond {
    (
        $name:ident { $($new:ident $new_fields:tt = $old:ident $old_fields:tt,)* }
        $(from_v1 { $($from:tt)* } to_v1 { $($to:tt)* })?
    ) => {
        impl Level1 for $name {
            type V1 = v1::$name;

            fn from_v1(value: v1::$name) -> Self {
                match value {
                    $(v1::$name::$old $old_fields => Self::$new $new_fields,)*
                    $($($from)*)?
                }
            }

            #[allow(unreachable_patterns, reason = "not every enum has grown")]
            fn into_v1(self) -> Option<v1::$name> {
                Some(match self {
                    $(Self::$new $new_fields => v1::$name::$old $old_fields,)*
                    $($($to)*)?
                    _ => return None,
                })
            }
        }
    };
}

correspond! {
    Message {
        Read { request, stage, key, intended } = Read { request, stage, key, place: intended },
        ReadReply { request, siblings } = ReadReply { request, siblings },
        Write { request, stage, key, write, intended, generation } = Write { request, stage, key, write, place: intended, life: generation },
        WrongGeneration { request, generation } = OtherLife { request, life: generation },
        Written { request, siblings } = Written { request, siblings },
        Replicate { request, stage, key, siblings, intended } = Replicate { request, stage, key, siblings, place: intended },
        Replicated { request } = Replicated { request },
        Declined { request } = Declined { request },
        TooManySiblings { request, siblings, limit } = TooManySiblings { request, siblings, limit },
        Repair { stage, key, siblings } = Repair { stage, key, siblings },
        Hint { hint, stage, key, siblings, intended, age } = HandOver { hint, stage, key, siblings, place: intended, age },
        HintStored { hint } = HandedOver { hint },
    }
    from_v1 {
        v1::Message::Membership(inner) => Self::Membership(Level1::from_v1(inner)),
        v1::Message::Settings(inner) => Self::Settings(Level1::from_v1(inner)),
        v1::Message::AntiEntropy(inner) => Self::AntiEntropy(Level1::from_v1(inner)),
        v1::Message::Collection(inner) => Self::TombstoneGc(Level1::from_v1(inner)),
        v1::Message::Gossip { probe, version, waits: is_waiting, epoch, rumours: updates } => {
            Self::Gossip { probe: Probe::from_v1(probe), version, is_waiting, epoch, updates }
        }
    }
    to_v1 {
        Self::Membership(inner) => v1::Message::Membership(inner.into_v1()?),
        Self::Settings(inner) => v1::Message::Settings(inner.into_v1()?),
        Self::AntiEntropy(inner) => v1::Message::AntiEntropy(inner.into_v1()?),
        Self::TombstoneGc(inner) => v1::Message::Collection(inner.into_v1()?),
        Self::Gossip { probe, version, is_waiting: waits, epoch, updates: rumours } => {
            v1::Message::Gossip { probe: probe.into_v1()?, version, waits, epoch, rumours }
        }
    }
}

correspond! {
    Probe {
        Ping { origin, number } = Ask { asker: origin, number },
        PingRequest { node, number } = AskFor { node, number },
        Ack { node, origin, number } = Answer { node, asker: origin, number },
    }
}

correspond! {
    MembershipMessage {
        ChangeRequest(a) = Wanted(a),
        Refused(a) = Refused(a),
        AbortRequest(a) = WithdrawWanted(a),
        Abort(a, b) = Withdraw(a, b),
        Takeover(a, b) = Lead(a, b),
        TakeoverAck { change, term, step } = Follows { change, term, step },
        Layout { version, placement, led_by } = InForce { version, placement, led_by },
        Announce(a) = Announce(a),
        AnnounceAck(a) = TakenUp(a),
        Advance(a) = Take(a),
        AdvanceAck(a) = Taken(a),
        Stream { version } = Stream { version },
        Streaming { version } = Streaming { version },
        Streamed { version } = Streamed { version },
        Batch(a) = Batch(a),
        BatchStored { version, number } = BatchStored { version, number },
        Poll { generation, stage } = Inquire { life: generation, stage },
        PollReply { generation, stage } = Known { life: generation, stage },
    }
}

correspond! {
    AntiEntropyMessage {
        Digests { header, height, digests } = Digests { question: header, height, digests },
        Differing { number, nodes } = Differing { number, nodes },
        Keys { header, tokens, keys } = Keys { question: header, tokens, keys },
        Records { number, difference } = Cells { number, difference },
        Push { header, records } = Push { question: header, cells: records },
        Pushed { number } = Pushed { number },
        Fetch { number, tokens } = Fetch { number, tokens },
        Fetched { number, records, until } = Fetched { number, cells: records, until },
        Refused { number, reason } = Refused { number, reason },
    }
}

correspond! {
    SettingsMessage {
        Ack(a) = Taken(a),
    }
    from_v1 {
        v1::SettingsMessage::Wanted(change) => Self::ChangeRequest(Parameter::from_settings(&change)),
        v1::SettingsMessage::Adopt(settings) => Self::Update(Box::new((*settings).into())),
    }
    to_v1 {
        Self::ChangeRequest(change) => v1::SettingsMessage::Wanted(Parameter::to_settings(&change)?),
        Self::Update(update) => v1::SettingsMessage::Adopt(Box::new(update.settings())),
    }
}

correspond! {
    TombstoneGcMessage {
        Check { number, stage, tombstones } = Ask { number, stage, cells: tombstones },
        Confirm { number, indices } = NothingElse { number, places: indices },
        Purge { stage, tombstones } = Forget { stage, cells: tombstones },
    }
}

correspond! {
    TimerId {
        Request(a) = Request(a),
        Step {} = Step {},
        Batch(a) = Batch(a),
        Fallback(a) = Patience(a),
        Hedge(a) = Hedge(a),
        Hints {} = Hints {},
        Gossip {} = Gossip {},
        Probe {} = Probe {},
        AntiEntropy {} = AntiEntropy {},
        Exchange {} = Exchange {},
        TombstoneGc {} = Collection {},
        Settings {} = Settings {},
        Disk {} = Disk {},
        Resync {} = Refetch {},
        Poll {} = Inquiry {},
    }
}

correspond! {
    Refusal {
        NotInCluster {} = NotInCluster {},
        Overloaded {} = Overloaded {},
        TooFewReplicasUp {} = TooFewReplicasUp {},
        RepeatedId {} = RepeatedId {},
        Quorum(a) = Sizes(a),
        ValueTooLarge { bytes, limit } = ValueTooLarge { bytes, limit },
        TooManySiblings { siblings, limit } = TooManySiblings { siblings, limit },
    }
}

correspond! {
    OutcomeSummary {
        Stored {} = Stored {},
        Values(a) = Values(a),
        QuorumUnreachable { needed, answered } = QuorumUnreachable { needed, answered },
    }
    from_v1 {
        v1::OutcomeSummary::Refused(refusal) => Self::Refused(Refusal::from_v1(refusal)),
        v1::OutcomeSummary::NoAnswer => Self::QuorumUnreachable { needed: 0, answered: 0 },
    }
    to_v1 {
        Self::Refused(refusal) => v1::OutcomeSummary::Refused(refusal.into()),
    }
}

correspond! {
    Event {
        RequestBegan { request, kind, token } = RequestBegan { request, kind, token },
        Asked { request, replicas, needed } = Asked { request, replicas, needed },
        FallbacksAsked { request, fallbacks } = FallbacksAsked { request, fallbacks },
        Hedged { request } = Hedged { request },
        Replied { request, from, counted, needed } = Replied { request, from, counted, needed },
        QuorumReached { request } = QuorumReached { request },
        RepliedLate { request, from } = RepliedLate { request, from },
        Finished { request, behind } = Finished { request, behind },
        Repaired { request, replicas } = Repaired { request, replicas },
        HintStored { intended, hints } = HintKept { place: intended, hints },
        HintRemoved { intended, hints } = HintGone { place: intended, hints },
        HintsExpired { expired } = HintsExpired { expired },
        TombstoneCheckBegan { keys } = CollectionBegan { keys },
        TombstonesPurged { keys } = TombstonesForgotten { keys },
        DotAssigned { request, dot } = Named { request, dot },
        Dropped { request, versions } = Dropped { request, versions },
        Stored { request } = Stored { request },
        DiskFull {} = DiskFull {},
        DiskHasRoom {} = DiskHasRoom {},
        DiskFailed { reason } = DiskFailed { reason },
        DataLost { cause, millionths } = Damaged { what: cause, millionths },
        Resynced {} = Whole {},
        State(a) = State(a),
        StepTaken { version, step } = StepTaken { version, step },
        ChangeBegan { version, planned } = ChangeBegan { version, planned },
        PhaseBegan { version, phase } = PhaseBegan { version, phase },
        RangesLost { version, ranges, millionths, in_doubt } = RangesLost { version, ranges, millionths, in_doubt },
        ChangeAborted { version } = ChangeWithdrawn { version },
        TookOver { version, term } = TookOver { version, term },
        ChangeEnded { version } = ChangeEnded { version },
        SettingsAdopted { epoch } = SettingsAdopted { epoch },
        ChangeRefused { reason } = ChangeRefused { reason },
        ChangeStuck { version, waiting } = ChangeStuck { version, waiting },
        BatchSent { to, load, at } = BatchSent { to, load, at },
        BatchConfirmed { to, load, at } = BatchConfirmed { to, load, at },
        Released { version, load } = Released { version, load },
        Suspected { node, by } = Suspected { node, by },
        Cleared { node, by } = Cleared { node, by },
        Down { node, by } = Down { node, by },
        Fenced { node } = Fenced { node },
        Behind { version } = Behind { version },
        ExchangeBegan { number, with } = ExchangeBegan { number, with },
        ExchangeEnded { number, with, end, stats } = ExchangeEnded { number, with, end, tally: stats },
    }
    from_v1 {
        v1::Event::Answered { request, answer } => {
            Self::Answered { request, outcome: OutcomeSummary::from_v1(answer) }
        }
    }
    to_v1 {
        Self::Answered { request, outcome } => {
            v1::Event::Answered { request, answer: outcome.into_v1()? }
        }
    }
}
