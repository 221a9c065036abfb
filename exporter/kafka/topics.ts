/** An export's three topics: their creation, and reading the two that hold the exporter's state. */

import { ConfigResourceTypes, FetchIsolationLevels, IS_CONTROL } from "@platformatic/kafka";
import { SinkRefusedError } from "../sink.ts";
import { type Clients, hasCode } from "./clients.ts";

export const topicsOf = (topic: string) => ({
  bookings: topic,
  cursor: `${topic}.cursor`,
  journal: `${topic}.journal`,
});
export type Topics = ReturnType<typeof topicsOf>;

/** -1: the broker's default. Compaction would replace a booking by its reversal, and deletion would lose the cursor. */
const layouts = {
  bookings: { partitions: -1, configs: { "cleanup.policy": "delete" } },
  cursor: { partitions: 1, configs: { "cleanup.policy": "compact", "segment.bytes": 16 << 20 } },
  journal: {
    partitions: 1,
    configs: { "cleanup.policy": "delete", "retention.ms": 35 * 86_400_000, "retention.bytes": -1 },
  },
};

/** Creates the topics that are missing. Rejects with `SinkRefusedError` if one has the wrong cleanup policy. */
export async function ensureTopics({ admin }: Clients, topics: Topics): Promise<void> {
  const existing = await admin.listTopics();
  for (const role of ["bookings", "cursor", "journal"] as const) {
    const topic = topics[role];
    const { partitions, configs } = layouts[role];
    if (!existing.includes(topic)) {
      const listed = Object.entries(configs).map(([name, value]) => ({ name, value: String(value) }));
      await admin.createTopics({ topics: [topic], partitions, replicas: -1, configs: listed }).catch((error) => {
        if (!hasCode(error, "TOPIC_ALREADY_EXISTS")) throw error;
      });
    }
    const resource = {
      resourceType: ConfigResourceTypes.TOPIC,
      resourceName: topic,
      configurationKeys: ["cleanup.policy"],
    };
    const [described] = await admin.describeConfigs({ resources: [resource] });
    const policy = described?.configs[0]?.value;
    const needed = configs["cleanup.policy"];
    if (policy !== needed)
      throw new SinkRefusedError(`topic ${topic} has cleanup.policy=${policy}, and needs ${needed}`);
  }
}

export async function wasWritten({ consumer }: Clients, topic: string): Promise<boolean> {
  const ends = await consumer.listOffsets({ topics: [topic], isolationLevel: FetchIsolationLevels.READ_UNCOMMITTED });
  return ends.get(topic)!.some((end) => end > 0n);
}

/** Fetches of a second each, for which an open transaction may hide an offset. */
const maxEmptyFetches = 30;

/** Returns the value of the last committed record with the key in partition 0, among the offsets `first` to `last`. */
export async function readLast({ consumer }: Clients, topic: string, key: string, first: number, last: number) {
  const { id, partitions } = (await consumer.metadata({ topics: [topic] })).topics.get(topic)!;
  let value: Buffer | null | undefined;
  for (let next = first, empty = 0; next <= last;) {
    const position = { partition: 0, fetchOffset: BigInt(next), currentLeaderEpoch: -1, lastFetchedEpoch: -1 };
    const { responses } = await consumer.fetch({
      node: partitions[0]!.leader,
      // The first batch comes whatever its size. Further ones would all be decompressed.
      topics: [{ topicId: id, partitions: [{ ...position, partitionMaxBytes: first === last ? 1 : 64 << 10 }] }],
      isolationLevel: FetchIsolationLevels.READ_COMMITTED,
      maxWaitTime: 1_000,
    });
    const batches = responses[0]?.partitions[0]?.records ?? [];
    if (batches.length === 0 && ++empty > maxEmptyFetches)
      throw new Error(`Kafka does not serve offset ${next} of ${topic}`);
    for (const { firstOffset, lastOffsetDelta, attributes, records } of batches) {
      for (const record of attributes & IS_CONTROL ? [] : records)
        if (Number(firstOffset) + record.offsetDelta <= last && String(record.key) === key) value = record.value;
      next = Number(firstOffset) + lastOffsetDelta + 1;
    }
  }
  return value?.toString();
}
