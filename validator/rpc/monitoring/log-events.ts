/**
 * Every line that a validator can log, in one table from which `docs/reference/log-events.md` is generated. Only the fields named
 * here are written: numbers, booleans or short words of our own. So no payload, key or customer's name can reach a log
 * through them.
 */

/** Severity, as pino writes it. */
type LogLevel = "trace" | "debug" | "info" | "warn" | "error" | "fatal";

export interface LogEventRow {
  readonly level: LogLevel;
  readonly fields: readonly string[];
  /** The event's meaning and, for warnings and above, what to do. */
  readonly help: string;
}

export const logEvents = {
  started: {
    level: "info",
    fields: ["version", "rpcPort", "metricsPort", "p2pAddresses"],
    help: "The process has started and serves its ports.",
  },
  "waiting-for-genesis": {
    level: "info",
    fields: ["blsKey", "peerKey"],
    help: "The validator has no chain yet, and waits for a genesis document (ProvideGenesis). The keys are its public keys.",
  },
  "waiting-for-state": {
    level: "info",
    fields: ["restores", "height"],
    help: "The genesis document continues a restored chain, and the validator waits for that chain's state (ProvideState).",
  },
  "state-restored": {
    level: "info",
    fields: ["height", "root"],
    help: "The restored state is on the volume. Its root is the one that the recovery statement names.",
  },
  "chain-started": {
    level: "info",
    fields: ["chainId", "epoch", "height"],
    help: "The chain is loaded and the validator runs.",
  },
  stopping: {
    level: "info",
    fields: ["signal"],
    help: "The process was asked to stop: it stops voting, then closes everything.",
  },
  stopped: { level: "info", fields: [], help: "The process has shut down gracefully." },
  exiting: {
    level: "error",
    fields: ["code", "reason"],
    help: "The process cannot go on, and exits with this code. The reason says what to mend.",
  },
  "configuration-refused": {
    level: "error",
    fields: ["error"],
    help: "The configuration file has become unreadable or invalid. The last valid one stays in force.",
  },
  fatal: {
    level: "fatal",
    fields: ["error", "stack"],
    help: "A bug or an unexpected failure; the process exits with code 1. Start it again, and report the failure.",
  },
  "volume-fault": {
    level: "fatal",
    fields: ["fault", "path", "offset", "error"],
    help: "The volume's records cannot be trusted, so this identity never signs again. The process keeps running to report itself as retired, or exits with code 3 if its keys are gone. Give the seat new keys; it joins as a learner.",
  },
  "storage-corrupt": {
    level: "error",
    fields: ["file", "offset", "error"],
    help: "Bytes on the volume have changed, or a file is gone (offset -1). They are never served. The operator gives the seat a new identity; do not restart this one.",
  },
  "scrub-failed": {
    level: "warn",
    fields: ["file", "error"],
    help: "A file could not be read to verify its checksums. The next pass tries again. If it lasts, replace the seat.",
  },
  "certificate-renewed": { level: "info", fields: [], help: "New connections use the renewed certificate." },
  "certificate-unusable": {
    level: "warn",
    fields: ["error"],
    help: "The renewed certificate, key or authority is not valid; new connections still use the old ones. Correct the files before those expire.",
  },
  archived: { level: "info", fields: ["height"], help: "The archiver has stored every block up to this height." },
  "archive-failed": {
    level: "error",
    fields: ["error"],
    help: "The archiver could not read a validator or use its store, or found a damaged object. It retries.",
  },
  "volume-keys-wrapped": {
    level: "info",
    fields: ["keyId"],
    help: "The wrapping key with this id wraps all keys on the volume, which needs no earlier one.",
  },
  "volume-keys-unprotected": {
    level: "warn",
    fields: [],
    help: "The configuration has no `wrappingKeyFile`, so a copy of the volume can sign and reveals customer data. Set one, with 64 zeros as the previous key.",
  },
  "wrapping-key-unusable": {
    level: "error",
    fields: ["reason"],
    help: "The wrapping key is missing, wrong or unreachable, or its rotation failed. A starting validator exits with code 10, and a starting archiver waits. A running process goes on, but may not start again. Restore the key, and keep the volume.",
  },
  "volume-busy": {
    level: "fatal",
    fields: ["path"],
    help: "Another process uses the volume, so this one exits with code 6. Find out why it was started twice.",
  },
  "volume-format-unsupported": {
    level: "fatal",
    fields: ["path", "reason"],
    help: "The volume has a format that this release cannot read. The process changes nothing and exits with code 8. Start the release that wrote it.",
  },
  "genesis-refused": {
    level: "error",
    fields: ["reason"],
    help: "The validator refused the genesis document. Provide the one that the other members have.",
  },
  "address-in-use": {
    level: "fatal",
    fields: ["error"],
    help: "A port is already in use, or this process may not use it, so it exits with code 4. Stop the other process or change the port.",
  },
  epoch: { level: "info", fields: ["epoch", "members"], help: "A new epoch begins, with this validator set." },
  checkpoint: { level: "info", fields: ["height"], help: "A new checkpoint is on disk." },
  "catch-up": {
    level: "info",
    fields: ["from", "to", "source"],
    help: "This validator was behind, and has fetched blocks or a checkpoint.",
  },
  "history-replayed": {
    level: "info",
    fields: ["blocks", "payments", "problem"],
    help: "This new validator has executed the chain's last payments again, and got the certified results. `problem` says why it stopped early, if it did.",
  },
  "history-not-kept": {
    level: "warn",
    fields: ["height", "error"],
    help: "An old state could not be saved. Voting goes on, but the next upgrade may find fewer payments here to execute again.",
  },
  "history-failed": {
    level: "error",
    fields: ["error"],
    help: "This new validator could not execute an old block that the chain has executed. Its release is not safe.",
  },
  "history-differs": {
    level: "error",
    fields: ["height", "expected", "computed"],
    help: "This new validator has executed an old block again, and computed another state than the chain did. Its release is not safe.",
  },
  "trust-expired": {
    level: "warn",
    fields: ["epoch"],
    help: "The newest validator set that this validator knows is more than 14 days old. It goes on with that set, which is right if the whole chain stood still. Otherwise keys retired since then could mislead it: set `anchor` in its configuration, or replace the seat.",
  },
  "checkpoint-ids": {
    level: "info",
    fields: ["from", "to"],
    help: "Progress of a join: the remembered ids of the blocks between these heights are still to be fetched. Verified ones are kept if the transfer is interrupted.",
  },
  "checkpoint-refused": {
    level: "info",
    fields: ["peer", "reason"],
    help: "This validator needs a checkpoint to catch up, and did not take this member's. It asks the others, and then this one again.",
  },
  "view-timed-out": {
    level: "info",
    fields: ["view", "leader"],
    help: "The leader's block did not arrive in time. Now and then this is normal; if it happens often, check the leader's machine and network.",
  },
  "batches-withheld": {
    level: "warn",
    fields: ["view", "leader", "batches"],
    help: "The leader's block named batches that no member delivered in time, so the view was lost. A single event means a slow link; repeated ones mean that the leader invents batches.",
  },
  "batch-dropped": {
    level: "warn",
    fields: ["peer"],
    help: "Too many batches wait for a block. Most come from this member, so this validator dropped one of them.",
  },
  "region-degraded": {
    level: "warn",
    fields: ["region", "height"],
    help: "Settlement no longer waits for this region. Find out why it is silent.",
  },
  "region-restored": { level: "info", fields: ["region", "height"], help: "Settlement waits for this region again." },
  "peer-connected": { level: "info", fields: ["peer"], help: "This validator is connected to the member." },
  "peer-disconnected": { level: "info", fields: ["peer"], help: "The connection to the member was closed." },
  "peer-unreachable": {
    level: "warn",
    fields: ["peer", "silentMs"],
    help: "The member has been silent for longer than unreachableAfterMs. Check its process and the network between.",
  },
  "peer-reachable": { level: "info", fields: ["peer", "silentMs"], help: "The member answers again." },
  "peer-penalized": {
    level: "warn",
    fields: ["peer", "reason"],
    help: "The member sent data that no correct validator sends. A single event may mean an old version; if it repeats, investigate that member.",
  },
  equivocation: {
    level: "error",
    fields: ["peer", "evidence"],
    help: "The member signed two things that contradict each other. Keep the evidence. The epoch ends; from the next the member leads no view, and has no power if the others can spare it.",
  },
  "signing-refused": {
    level: "error",
    fields: ["requested", "conflict"],
    help: "The validator was about to sign something that contradicts its earlier signatures or a final block. It did not sign, and continues. This is a bug: keep the logs and report it, and go back to the former release if there is one.",
  },
  "vote-received": {
    level: "trace",
    fields: ["peerId", "vote", "epoch", "view", "block"],
    help: "The peer with this key sent a vote. Two votes of one kind in one view for different blocks are a double vote.",
  },
  "bad-vote": {
    level: "warn",
    fields: ["signer", "vote"],
    help: "The signature of a member's vote is not valid. Notify the member's owner: its key or its software is wrong.",
  },
  quarantined: {
    level: "error",
    fields: ["height", "own", "certified"],
    help: "A quorum certified another state root than this validator computed, so it has stopped voting. Replace the seat, and keep its volume as evidence.",
  },
  "unsupported-protocol": {
    level: "error",
    fields: ["version", "height"],
    help: "At this height the chain begins to use a protocol version that this release does not know. The validator will stop there and sign nothing. Install a later release before that.",
  },
  "disk-fault": {
    level: "error",
    fields: ["fault"],
    help: "The disk failed. The validator signs nothing until it works again. Free space or replace the volume.",
  },
  "audit-trail-fault": {
    level: "warn",
    fields: ["error"],
    help: "The audit trail could not be written. The storage log keeps its records until a write succeeds. Check the volume.",
  },
  "disk-recovered": { level: "info", fields: [], help: "The disk works again." },
  "clock-step": {
    level: "warn",
    fields: ["milliseconds"],
    help: "The machine's date jumped by so much, ahead if positive. A jump ahead of more than a minute counts once it has lasted ten minutes, or after a restart. Check the time service.",
  },
  "voting-stopped": {
    level: "warn",
    fields: ["reason"],
    help: "The validator signs nothing, for this reason. It continues by itself once the reason is gone.",
  },
  "voting-resumed": { level: "info", fields: ["reason"], help: "The validator signs again." },
  "rpc-failed": {
    level: "error",
    fields: ["method", "error", "stack"],
    help: "A call failed unexpectedly, which is a bug. The caller only got the code INTERNAL.",
  },
  security: {
    level: "info",
    fields: [
      "outcome",
      "operation",
      "status",
      "reason",
      "bank",
      "principal",
      "subject",
      "serial",
      "fingerprint",
      "address",
      "count",
      "since",
      "ids",
      "summary",
      "run",
      "number",
    ],
    help: "A line of [the security log](../operations/security-log.md). It is written at every level.",
  },
  "rpc-connection-failed": {
    level: "debug",
    fields: ["reason"],
    help: "A client's connection has broken.",
  },
  "export-failed": {
    level: "warn",
    fields: ["error"],
    help: "Traces could not be sent. Payments are not affected.",
  },
} as const satisfies Record<string, LogEventRow>;

export type LogEventName = keyof typeof logEvents;

/** Returns the page `docs/reference/log-events.md`. */
export function logEventsDocument(): string {
  const rows = Object.entries<LogEventRow>(logEvents).map(
    ([name, row]) =>
      `| \`${name}\` | ${row.level} | ${row.fields.map((field) => `\`${field}\``).join(", ")} | ${row.help} |`,
  );
  return [
    "<!-- Made by `npm run generate` from validator/rpc/monitoring/log-events.ts. -->",
    "# Log events of a validator",
    "",
    "Each line on standard output is one JSON object: `time` (ms since the Unix epoch), `level`, `seat`, `event`, and the fields of the event. Texts are cut at 256 characters (`stack` at 4,096). Keys, payloads and names are never logged.",
    "",
    "| event | level | fields | meaning |",
    "|---|---|---|---|",
    ...rows,
    "",
  ].join("\n");
}
