//! The settings that decide owners, but that no topology's text has: a Kafka producer's partitioner, and
//! the type of Kafka's or Cassandra's keys. Until they are given, they are assumed.

use super::settings::Settings;
use super::{Kafka, KeyType, Topology};
use crate::placement::PlacementError;
use crate::placement::registry::Descriptor;

pub(super) const JAVA_IS_ASSUMED: &str =
    "the producers choose the partitioner, and Java's is assumed";

#[doc(hidden)]
impl Topology {
    /// Returns whether this is a Kafka topic whose partitioner was not given.
    #[must_use]
    pub fn assumes_partitioner(&self) -> bool {
        self.is_kafka() && self.kafka_settings().is_some_and(|kafka| kafka.is_assumed)
    }

    /// Returns whether keys are hashed as text only because their type was not given.
    #[must_use]
    pub fn assumes_text(&self) -> bool {
        self.router.assumes_text()
    }

    /// Marks a Kafka topic's partitioner as one that the user did not choose.
    pub fn assume_partitioner(&mut self) -> Result<(), PlacementError> {
        if let Some(mut kafka) = self.kafka_settings() {
            kafka.is_assumed = true;
            self.router = kafka.build(&self.nodes)?;
        }
        Ok(())
    }

    /// Replaces the assumed settings with those that are given.
    pub fn settle(
        &mut self,
        partitioner: Option<Descriptor>,
        key_type: Option<KeyType>,
    ) -> Result<(), PlacementError> {
        if let Some(partitioner) = partitioner.filter(|_| self.assumes_partitioner()) {
            self.router = Kafka::new(partitioner, self.router.key_type())?.build(&self.nodes)?;
            self.warnings.retain(|warning| warning != JAVA_IS_ASSUMED);
        }
        let key_type = key_type.filter(|_| self.assumes_text());
        let settings = match key_type.as_ref().and_then(|_| self.router.settings()) {
            Some(Settings::Kafka(kafka)) => {
                Settings::Kafka(kafka.with_key_type(key_type.as_ref())?)
            }
            Some(Settings::Cassandra { strategy, .. }) => {
                Settings::Cassandra { strategy, key_type }
            }
            _ => return Ok(()),
        };
        self.router = settings.build(&self.nodes)?;
        Ok(())
    }
}
