/** Kafka clients with the settings that exactly-once delivery needs, and their errors. */

import {
  Admin,
  type API,
  AuthenticationError,
  type BaseOptions,
  type Callback,
  Consumer,
  findErrorBy,
  kGetApi,
  Producer,
  stringSerializers,
} from "@platformatic/kafka";
// The main entry loads its codecs in a way that no bundle can follow.
import { addPartitionsToTxnV3 } from "@platformatic/kafka/apis";
import { trustedAuthorities } from "../../lib/net/outgoing/trust.ts";
import { readSecretKey } from "../secret-folder.ts";
import { FencedError, SinkRefusedError } from "../sink.ts";
import type { KafkaConfig } from "./config.ts";
import { keyHash } from "./key-hash.ts";

/** The library picks the newest `AddPartitionsToTxn`, but versions from 4 on need a broker's rights (KIP-890). */
class UnprivilegedProducer extends Producer<string, string, string, string> {
  override [kGetApi]<Request extends unknown[], Response>(name: string, callback: Callback<API<Request, Response>>) {
    if (name === "AddPartitionsToTxn") callback(null, addPartitionsToTxnV3.api as unknown as API<Request, Response>);
    else super[kGetApi](name, callback);
  }
}

function credentialsOf({ tls, sasl, secretFolder }: KafkaConfig): Pick<BaseOptions, "tls" | "sasl"> {
  const read = (key: string) => (secretFolder === undefined ? undefined : readSecretKey(secretFolder, key));
  const transport = tls && {
    tls: {
      ca: read("ca.crt") ?? trustedAuthorities(),
      cert: read("tls.crt") ?? read("user.crt"),
      key: read("tls.key") ?? read("user.key"),
    },
  };
  if (!sasl) return { ...transport };
  // Strimzi names the user only in this key.
  const username = read("username") ?? /username="([^"]+)"/.exec(read("sasl.jaas.config") ?? "")?.[1];
  const password = read("password");
  if (!username || !password) throw new SinkRefusedError("SASL needs a Secret with username and password");
  return { ...transport, sasl: { mechanism: sasl, username, password } };
}

export type Clients = ReturnType<typeof createClients>;

/** Reads the Secret. Does not connect. */
export function createClients(config: KafkaConfig) {
  const options: BaseOptions = {
    clientId: "validator-swarm-exporter",
    bootstrapBrokers: config.brokers,
    // This is the transactions' timeout too.
    timeout: 60_000,
    // Short at first: most transactions begin while the coordinator is still completing the previous one.
    retryDelay: (_client, _operation, attempt) => Math.min(5 * 2 ** attempt, 1_000),
    retries: 10,
    ...credentialsOf(config),
  };
  return {
    // It connects first. Retries nest in the library, and ten would hide a wrong certificate for a minute.
    admin: new Admin({ ...options, retries: 7 }),
    // It only fetches, and never joins the group.
    consumer: new Consumer({ ...options, groupId: config.topic }),
    producer: new UnprivilegedProducer({
      ...options,
      idempotent: true,
      transactionalId: config.topic,
      // With the library's default of 0, the new producer would be fenced instead of the old one.
      producerId: -1n,
      producerEpoch: -1,
      partitioner: (_message, key) => keyHash(key!),
      compression: "zstd",
      serializers: stringSerializers,
    }),
  };
}

/** `codes`: names of errors in Kafka's protocol. */
export const hasCode = (error: unknown, ...codes: string[]): boolean =>
  codes.some((code) => findErrorBy(error as Error, "apiId", code));

function messagesOf(error: unknown): string[] {
  if (!(error instanceof Error)) return [];
  return error instanceof AggregateError
    ? error.errors.flatMap(messagesOf)
    : [error.message, ...messagesOf(error.cause)];
}

const refusals = [
  "TOPIC_AUTHORIZATION_FAILED",
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
  "POLICY_VIOLATION",
  "MESSAGE_TOO_LARGE",
];

/** Throws the error as `Sink` defines it, with the causes that the library nests in its message. */
export function rethrow(error: Error): never {
  if (!("code" in error)) throw error;
  const message = `Kafka: ${[...new Set(messagesOf(error))].join(" ") || error.message}`;
  if (hasCode(error, "PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH")) throw new FencedError(message);
  const refused = hasCode(error, ...refusals) || findErrorBy(error, "code", AuthenticationError.code);
  throw refused ? new SinkRefusedError(message) : new Error(message);
}
