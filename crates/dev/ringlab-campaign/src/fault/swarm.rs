//! Selects a random subset of fault kinds for each run, which produces more varied runs than
//! enabling them all (Groce et al., "Swarm Testing", 2012).

use std::time::Duration;

use super::{NodeIndex, OneIn, ScriptedFault, Shape};
use ringlab_sim::internal::world::random::SimRng;

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// [`ScriptedFault::Loss`].
    Loss,
    /// [`ScriptedFault::Doubling`].
    Doubling,
    /// [`ScriptedFault::Corruption`].
    Corruption,
    /// [`ScriptedFault::Reordering`].
    Reordering,
    /// [`ScriptedFault::Clog`].
    Clog,
    /// [`ScriptedFault::Reset`].
    Reset,
    /// [`ScriptedFault::SlowLink`].
    SlowLink,
    /// [`ScriptedFault::OneWay`].
    OneWay,
    /// [`ScriptedFault::Partition`].
    Partition,
    /// [`ScriptedFault::ClientLoss`].
    ClientLoss,
    /// [`ScriptedFault::Pause`].
    Pause,
    /// [`ScriptedFault::Crash`].
    Crash,
    /// [`ScriptedFault::PowerCut`].
    PowerCut,
    /// [`ScriptedFault::RestartLoop`].
    RestartLoop,
    /// [`ScriptedFault::SlowDisk`].
    SlowDisk,
    /// [`ScriptedFault::FullDisk`].
    FullDisk,
    /// [`ScriptedFault::WriteErrors`].
    WriteErrors,
    /// [`ScriptedFault::ReadErrors`].
    ReadErrors,
    /// [`ScriptedFault::FlippedBits`].
    FlippedBits,
    /// [`ScriptedFault::MisdirectedWrites`].
    MisdirectedWrites,
    /// [`ScriptedFault::LyingSyncs`].
    LyingSyncs,
    /// [`ScriptedFault::Wipe`].
    Wipe,
    /// [`ScriptedFault::Skew`].
    Skew,
    /// [`ScriptedFault::Drift`].
    Drift,
    /// [`ScriptedFault::Strobe`].
    Strobe,
}

/// The fault kinds enabled in one run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Swarm {
    kinds: Vec<Kind>,
    /// Maximum fault duration.
    max_duration: Duration,
}

impl Kind {
    /// Every kind.
    pub const ALL: [Self; 25] = [
        Self::Loss,
        Self::Doubling,
        Self::Corruption,
        Self::Reordering,
        Self::Clog,
        Self::Reset,
        Self::SlowLink,
        Self::OneWay,
        Self::Partition,
        Self::ClientLoss,
        Self::Pause,
        Self::Crash,
        Self::PowerCut,
        Self::RestartLoop,
        Self::SlowDisk,
        Self::FullDisk,
        Self::WriteErrors,
        Self::ReadErrors,
        Self::FlippedBits,
        Self::MisdirectedWrites,
        Self::LyingSyncs,
        Self::Wipe,
        Self::Skew,
        Self::Drift,
        Self::Strobe,
    ];

    /// Generates a fault of this kind with random parameters.
    fn draw(self, rng: &mut SimRng) -> ScriptedFault {
        let mut pick_node = || NodeIndex(rng.up_to(63));
        let (node, other) = (pick_node(), pick_node());
        let one_in = OneIn(2 + rng.up_to(38));
        let times = 2 + rng.up_to(98);
        match self {
            Self::Loss => ScriptedFault::Loss(one_in),
            Self::Doubling => ScriptedFault::Doubling(one_in),
            Self::Corruption => ScriptedFault::Corruption(one_in),
            Self::Reordering => {
                let extra = Duration::from_millis(1 + u64::from(rng.up_to(400)));
                ScriptedFault::Reordering(one_in, extra)
            }
            Self::Clog => ScriptedFault::Clog(node, other),
            Self::Reset => ScriptedFault::Reset(node, other),
            Self::SlowLink => ScriptedFault::SlowLink(node, times),
            Self::OneWay => ScriptedFault::OneWay(node, other),
            Self::Partition => {
                let shape = rng.up_to(Shape::ALL.len() as u32 - 1) as usize;
                ScriptedFault::Partition(Shape::ALL[shape], node)
            }
            Self::ClientLoss => ScriptedFault::ClientLoss(one_in),
            Self::Pause => ScriptedFault::Pause(node),
            Self::Crash => ScriptedFault::Crash(node),
            Self::PowerCut => ScriptedFault::PowerCut(node, 1 + rng.up_to(63)),
            Self::RestartLoop => ScriptedFault::RestartLoop(node, 1 + rng.up_to(63)),
            Self::SlowDisk => ScriptedFault::SlowDisk(node, times * 10),
            Self::FullDisk => ScriptedFault::FullDisk(node),
            Self::WriteErrors => ScriptedFault::WriteErrors(node, one_in),
            Self::ReadErrors => ScriptedFault::ReadErrors(node, one_in),
            Self::FlippedBits => ScriptedFault::FlippedBits(node, one_in),
            Self::MisdirectedWrites => ScriptedFault::MisdirectedWrites(node, one_in),
            Self::LyingSyncs => ScriptedFault::LyingSyncs(node),
            Self::Wipe => ScriptedFault::Wipe(node),
            Self::Skew => {
                let micros = i64::from(rng.up_to(10_000_000));
                ScriptedFault::Skew(node, micros - 5_000_000)
            }
            Self::Drift => {
                let ppm = rng.up_to(400_000).cast_signed();
                ScriptedFault::Drift(node, ppm - 200_000)
            }
            Self::Strobe => {
                let every = Duration::from_millis(10 + u64::from(rng.up_to(990)));
                ScriptedFault::Strobe(node, every)
            }
        }
    }
}

impl Swarm {
    /// Enables each kind with probability 1/2 and picks a random maximum duration.
    pub fn draw(rng: &mut SimRng) -> Self {
        let kinds = Kind::ALL.into_iter().filter(|_| rng.up_to(1) == 0);
        let kinds = kinds.collect();
        let longest = Duration::from_millis(500 + u64::from(rng.up_to(9_500)));
        Self {
            kinds,
            max_duration: longest,
        }
    }

    /// Returns a swarm with no faults enabled.
    #[must_use]
    pub const fn empty() -> Self {
        Self {
            kinds: Vec::new(),
            max_duration: Duration::ZERO,
        }
    }

    /// Returns the enabled kinds.
    #[must_use]
    pub fn kinds(&self) -> &[Kind] {
        &self.kinds
    }

    /// Returns the maximum fault duration.
    #[must_use]
    pub const fn max_duration(&self) -> Duration {
        self.max_duration
    }

    /// Generates a fault and its duration, or returns `None` if no kinds are enabled.
    pub fn fault(&self, rng: &mut SimRng) -> Option<(ScriptedFault, Duration)> {
        let last = u32::try_from(self.kinds.len()).ok()?.checked_sub(1)?;
        let kind = self.kinds[rng.up_to(last) as usize];
        let max = u32::try_from(self.max_duration.as_millis()).unwrap_or(u32::MAX);
        let duration = Duration::from_millis(u64::from(1 + rng.up_to(max)));
        Some((kind.draw(rng), duration))
    }
}
