// Prints the partition of each key. The arguments are a partitioner's name, then the partitions.
const { readFileSync } = require('node:fs');
const { createRequire } = require('node:module');

const { Partitioners } = createRequire(`${process.cwd()}/`)('kafkajs');
const [kind, ...partitions] = process.argv.slice(2);
const partitioner = Partitioners[kind]();
const partitionMetadata = partitions.map((_, partitionId) => ({ partitionId, leader: 0 }));
for (const key of readFileSync(0, 'utf8').split('\n').slice(0, -1)) {
  console.log(String(partitioner({ topic: 'topic', partitionMetadata, message: { key } })));
}
