/** A Kafka broker from Maven Central with TLS, SASL and ACLs, read by Kafka's own Java consumer. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { AclOperations, AclPermissionTypes, Admin, ResourcePatternTypes, ResourceTypes } from "@platformatic/kafka";
import type { KafkaConfig } from "../../../exporter/kafka/config.ts";
import type { BookingRecord } from "../../../exporter/kafka/record.ts";
import { issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { startServer, writeFolder } from "./server-process.ts";

const run = promisify(execFile);
const reader = join(import.meta.dirname, "kafka/ReadTopic.java");
const password = "password-for-tests";

const brokerProperties = (folder: string, port: number) => `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:${port + 1}
controller.listener.names=CONTROLLER
listeners=${["PLAINTEXT", "CONTROLLER", "SSL", "SASL_SSL"].map((name, i) => `${name}://127.0.0.1:${port + i}`)}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL
broker.session.timeout.ms=6000
log.dirs=${folder}/data
log.cleaner.backoff.ms=500
log.cleaner.dedupe.buffer.size=4194304
num.partitions=6
auto.create.topics.enable=false
group.initial.rebalance.delay.ms=0
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.num.partitions=2
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
ssl.keystore.type=PEM
ssl.keystore.location=${folder}/broker.pem
ssl.truststore.type=PEM
ssl.truststore.location=${folder}/ca.crt
listener.name.ssl.ssl.client.auth=required
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_exporter="${password}";
listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
`;

/** The operations that docs/integration/kafka.md lists. */
const acls = [
  ...(["CREATE", "WRITE", "READ", "DESCRIBE_CONFIGS"] as const).map((name) => [ResourceTypes.TOPIC, name] as const),
  [ResourceTypes.TRANSACTIONAL_ID, "WRITE"] as const,
].map(([resourceType, operation]) => ({
  resourceType,
  resourceName: "*",
  resourcePatternType: ResourcePatternTypes.LITERAL,
  principal: "User:*",
  host: "*",
  operation: AclOperations[operation],
  permissionType: AclPermissionTypes.ALLOW,
}));

export type Kafka = Awaited<ReturnType<typeof startKafka>>;

/** Uses four ports from `port` on. */
export async function startKafka(directory: string, port: number) {
  const folder = join(directory, "kafka");
  const jars = install("kafka");
  await run("javac", ["-proc:none", "-cp", jars, "-d", folder, reader]);
  const jvm = ["-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", `${jars}:${folder}`];
  const authority = await makeAuthority();
  const [broker, client] = [
    await issueCertificate(authority, "CN=broker"),
    await issueCertificate(authority, "CN=exporter"),
  ];
  const ca = { "ca.crt": authority.cert };
  writeFolder(folder, {
    ...ca,
    "broker.pem": `${broker.key}\n${broker.cert}`,
    "server.properties": brokerProperties(folder, port),
  });
  const saslSecret = writeFolder(join(folder, "sasl"), { ...ca, username: "exporter", password });
  const mtlsSecret = writeFolder(join(folder, "mtls"), { ...ca, "tls.crt": client.cert, "tls.key": client.key });
  const properties = join(folder, "server.properties");
  const users = [256, 512].flatMap((bits) => ["--add-scram", `SCRAM-SHA-${bits}=[name=exporter,password=${password}]`]);
  await run("java", [
    ...jvm,
    "kafka.tools.StorageTool",
    "format",
    "-t",
    "AAAAAAAAAAAAAAAAAAAAZg",
    "-c",
    properties,
    ...users,
  ]);
  const start = () =>
    startServer("java", [...jvm, "kafka.Kafka", properties], "Kafka Server started", join(folder, "broker.log"));
  let kill = await start();
  const address = (offset: number) => `127.0.0.1:${port + offset}`;
  const admin = new Admin({ clientId: "test", bootstrapBrokers: [address(0)], timeout: 30_000 });
  await admin.createAcls({ creations: acls });
  return {
    admin,
    /** Returns the `kafka` part of an exporter's configuration. */
    settings(topic: string, access: KafkaConfig["sasl"] | "mTLS" | "plaintext" = "SCRAM-SHA-512"): KafkaConfig {
      if (access === "plaintext") return { topic, brokers: [address(0)], tls: false };
      if (access === "mTLS") return { topic, brokers: [address(2)], tls: true, secretFolder: mtlsSecret };
      return { topic, brokers: [address(3)], tls: true, sasl: access, secretFolder: saslSecret };
    },
    read: (topic: string, isolation?: "read_uncommitted" | "default") => readTopic(jvm, address(0), topic, isolation),
    books: (topic: string) => addUp(readTopic(jvm, address(0), topic)),
    kill: () => kill(),
    async start() {
      kill = await start();
    },
    close: () => admin.close().finally(kill),
  };
}

async function* readTopic(jvm: readonly string[], broker: string, topic: string, isolation = "read_committed") {
  const args = [...jvm, "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "ReadTopic", broker, topic, isolation];
  const child = spawn("java", args, { stdio: ["ignore", "pipe", "inherit"] });
  const closed = once(child, "close");
  try {
    for await (const line of createInterface(child.stdout)) {
      const [partition, javaPartition, key = "", value = ""] = line.split("\t");
      yield {
        partition: Number(partition),
        javaPartition: Number(javaPartition),
        key,
        record: JSON.parse(value) as BookingRecord,
      };
    }
    if ((await closed)[0] !== 0) throw new Error(`Java's consumer could not read ${topic}`);
  } finally {
    child.kill("SIGKILL");
  }
}

/** `balances`: minor units by account index. */
async function addUp(records: ReturnType<typeof readTopic>) {
  const books = { bookings: 0, reversals: 0, duplicates: 0, balances: [] as bigint[] };
  const seen = new Set<string>();
  for await (const { record } of records) {
    const { id, reversal, debit, credit, amount } = record;
    books[seen.has(id) ? "duplicates" : reversal ? "reversals" : "bookings"]++;
    seen.add(id);
    if (debit) books.balances[debit.account] = (books.balances[debit.account] ?? 0n) - BigInt(amount);
    if (credit) books.balances[credit.account] = (books.balances[credit.account] ?? 0n) + BigInt(amount);
  }
  return books;
}
