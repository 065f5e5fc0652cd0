//! The output of `kcat -L`, as text or as JSON. It has no topic settings.

use super::super::words::{Word, whole_lines};
use super::super::yaml::Yaml;
use super::{Description, ImportError, Topic, brokers, ids};

pub(super) fn matches(text: &str) -> bool {
    !text.contains("Topic:") && text.contains("isrs")
}

pub(super) fn read<'a>(text: &'a str, cluster: &mut Description) -> Result<(), ImportError> {
    let (mut name, mut declared_topics) = (None, None);
    for line in whole_lines(text) {
        let words: Vec<_> = line.text.split_whitespace().collect();
        let word = |text: &'a str| line.with_text(text.trim_matches([',', '"']));
        match words[..] {
            [count, "topics:"] => declared_topics = Some(word(count)),
            ["broker", id, "at", ref rest @ ..] => {
                cluster.add_broker(word(id), rest.first().copied())?;
            }
            ["topic", quoted, "with", count, ..] => {
                name = Some(word(quoted));
                cluster.topic(word(quoted)).count =
                    Some(word(count).number("a number of partitions")?);
            }
            [
                "partition",
                number,
                "leader",
                leader,
                "replicas:",
                ref rest @ ..,
            ] => {
                let missing =
                    |what| line.error(format!("{what} missing: provide all of the output"));
                let topic =
                    name.ok_or_else(|| missing("the line with this partition's topic is"))?;
                let label = rest.iter().position(|&word| word == "isrs:");
                let (replicas, in_sync) =
                    rest.split_at(label.ok_or_else(|| missing("the isrs are"))?);
                // An error message may follow, after a comma.
                let list = |words: &[&'a str]| ids(word(words.first().unwrap_or(&"")));
                let partition = brokers(word(leader), list(replicas)?, list(&in_sync[1..])?)?;
                let number = word(number).number("a partition number")?;
                cluster.topic(topic).partitions.insert(number, partition);
            }
            _ => {}
        }
    }
    match declared_topics {
        Some(count) if count.number::<usize>("a number of topics")? > cluster.topics.len() => {
            Err(count.error(format!(
                "the text lists only {} of these topics: provide all of it",
                cluster.topics.len()
            )))
        }
        _ => Ok(()),
    }
}

pub(super) fn read_json(root: &Yaml, cluster: &mut Description) -> Result<(), ImportError> {
    fn field<'a>(value: &'a Yaml, name: &str) -> Result<&'a Yaml, ImportError> {
        value
            .get(name)
            .map_or_else(|| value.expected(&format!("the field {name:?}")), Ok)
    }
    let list = |value: &Yaml, name| -> Result<Vec<u32>, ImportError> {
        let id = |broker| field(broker, "id")?.word().number("a broker id");
        field(value, name)?.children().map(id).collect()
    };
    for broker in field(root, "brokers")?.children() {
        let address = broker.get("name").map(Yaml::text);
        cluster.add_broker(field(broker, "id")?.word(), address)?;
    }
    for topic in field(root, "topics")?.children() {
        let Topic {
            count, partitions, ..
        } = cluster.topic(field(topic, "topic")?.word());
        for partition in field(topic, "partitions")?.children() {
            let leader: Word<'_> = field(partition, "leader")?.word();
            partitions.insert(
                field(partition, "partition")?
                    .word()
                    .number("a partition number")?,
                brokers(
                    leader,
                    list(partition, "replicas")?,
                    list(partition, "isrs")?,
                )?,
            );
        }
        *count = Some(partitions.len());
    }
    Ok(())
}
