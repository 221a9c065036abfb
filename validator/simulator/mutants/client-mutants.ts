/** Mutants that let a peer or client exhaust a server, or a validator mislead a gateway. */
import type { Mutant } from "./types.ts";

export const clientMutants: readonly Mutant[] = [
  {
    name: "malformed frames are free",
    breaks: "a malformed frame costs its sender a penalty",
    edits: [{ file: "validator/network/peer-session.ts", search: "options.onViolation(reason);", replace: "" }],
    test: { file: "validator/network/malicious-peers.test.ts", title: "random bytes close" },
  },
  {
    name: "one-way gossip stays",
    breaks: "a link without a gossip stream is reset",
    edits: [{ file: "validator/network/peer-links.ts", search: ': "no gossip stream"', replace: ": undefined" }],
    test: { file: "validator/network/malicious-peers.test.ts", title: "has gone one-way" },
  },
  {
    name: "gossip in another's name",
    breaks: "gossip needs its author's signature or connection",
    edits: [
      {
        file: "validator/network/gossip.ts",
        search: "!isSingleHop && !verifyEnvelope(envelope, topic)",
        replace: "false",
      },
    ],
    test: { file: "validator/network/malicious-peers.test.ts", title: "in another's name" },
  },
  {
    name: "single bytes handed on",
    breaks: "the pieces of a message are joined",
    edits: [{ file: "validator/network/read-budget.ts", search: "!isWhole && bytes < pieceBytes", replace: "false" }],
    test: { file: "validator/network/read-budget.test.ts", title: "comes byte by byte" },
  },
  {
    name: "gossip read byte by byte",
    breaks: "gossip streams have a read budget",
    edits: [
      { file: "validator/network/muxer.ts", search: "? gossipRpcs : undefined", replace: "? undefined : undefined" },
    ],
    test: { file: "validator/network/muxer.test.ts", title: "comes byte by byte" },
  },
  {
    name: "unread answers kept apart",
    breaks: "waiting control frames are joined",
    edits: [{ file: "validator/network/muxer.ts", search: "coalesceControlFrames(connection);", replace: "" }],
    test: { file: "validator/network/muxer.test.ts", title: "answers that a peer does not read" },
  },
  {
    name: "unread pongs unbounded",
    breaks: "a stream queues a bounded number of frames",
    edits: [
      { file: "validator/network/framed-stream.ts", search: " || queue.length - first >= maxChunks", replace: "" },
    ],
    test: { file: "validator/network/peer-session.test.ts", title: "sends pings and reads no answer" },
  },
  {
    name: "large answers pile up",
    breaks: "a peer that does not read gets no large answer",
    edits: [{ file: "validator/network/peer-session.ts", search: "!isLarge ||", replace: "true ||" }],
    test: { file: "validator/network/peer-session.test.ts", title: "while large data waits" },
  },
  {
    name: "any client evicted",
    breaks: "the client with the most connections loses one",
    edits: [
      {
        file: "lib/net/connection-limits.ts",
        search: "join(connection, client ?? clientOf(peer))",
        replace: 'join(connection, "all")',
      },
    ],
    test: { file: "lib/net/connection-limits.test.ts", title: "never read their responses" },
    failsWith: "socket hang up",
  },
  {
    name: "refused sessions count as busy",
    breaks: "a session that is not admitted is evicted first",
    edits: [{ file: "lib/net/connection-limits.ts", search: "if (admits(session))", replace: "if (true)" }],
    test: { file: "lib/net/connection-limits.test.ts", title: "is not admitted" },
  },
  {
    name: "stalled clients stay",
    breaks: "a client must send its request and read its response in time",
    edits: [
      { file: "lib/net/connection-limits.ts", search: "response.headersSent || !request.complete", replace: "false" },
    ],
    test: { file: "lib/net/connection-limits.test.ts", title: "not stall its request" },
  },
  {
    name: "pipelining unbounded",
    breaks: "a connection has few waiting requests",
    edits: [{ file: "lib/net/http-pipelining-limit.ts", search: "queue.length === maxPipelined", replace: "false" }],
    test: { file: "lib/net/http-pipelining-limit.test.ts", title: "a thousand requests" },
  },
  {
    name: "one certificate takes all connections",
    breaks: "a certificate gets a share of the connections",
    edits: [{ file: "validator/rpc/http2-server.ts", search: ".length >= maxPerCertificate", replace: ".length < 0" }],
    test: { file: "validator/rpc/mtls.test.ts", title: "its quota of the connections" },
  },
  {
    name: "one certificate takes all watchers",
    breaks: "a certificate gets a share of the watchers",
    edits: [
      {
        file: "validator/rpc/stream-limits.ts",
        search: "own.length >= share || own.length >= maxCallerStreams",
        replace: "false",
      },
    ],
    test: { file: "validator/rpc/mtls.test.ts", title: "its quota of the watchers" },
  },
  {
    name: "unread settlements unbounded",
    breaks: "a certificate's unread blocks are bounded",
    edits: [
      { file: "validator/rpc/stream-limits.ts", search: "before + messages > maxUnreadMessages", replace: "false" },
    ],
    test: { file: "validator/rpc/mtls.test.ts", title: "does not read its settlements" },
  },
  {
    name: "session memory unbounded",
    breaks: "a connection's unread responses are bounded",
    edits: [
      { file: "validator/rpc/http2-server.ts", search: "maxSessionMemory: 64", replace: "maxSessionMemory: 64_000" },
    ],
    test: { file: "validator/rpc/concurrency-limit.test.ts", title: "while too much is unread" },
  },
  {
    name: "no keepalive",
    breaks: "a client that answers no ping is disconnected",
    edits: [{ file: "validator/rpc/http2-server.ts", search: "enforceKeepalive(session, sockets);", replace: "" }],
    test: { file: "validator/rpc/concurrency-limit.test.ts", title: "reads nothing at all" },
  },
  {
    name: "calls without a deadline",
    breaks: "a request must end in time",
    edits: [
      {
        file: "validator/rpc/http2-server.ts",
        search: "request.stream.close(constants.NGHTTP2_CANCEL)",
        replace: "{}",
      },
    ],
    test: { file: "validator/rpc/concurrency-limit.test.ts", title: "whose request never ends" },
  },
  {
    name: "final blocks read at once",
    breaks: "an address has one lookup at a time",
    edits: [{ file: "validator/rpc/health.ts", search: "<string>(2, 1)", replace: "<string>(200, 100)" }],
    test: { file: "validator/rpc/concurrency-limit.test.ts", title: "looked up one at a time" },
  },
  {
    name: "proofs read at once",
    breaks: "proofs read one block at a time",
    edits: [
      {
        file: "validator/driver/queries/settlement-proofs.ts",
        search: "reads(() => readExecuted(block))",
        replace: "readExecuted(block)",
      },
    ],
    test: { file: "validator/driver/queries/settlement-proofs.test.ts", title: "however many proofs" },
  },
  {
    name: "one bank takes all readers",
    breaks: "a bank gets only a share of a gateway's readers",
    edits: [
      {
        file: "gateway/api/quotas.ts",
        search: "shared(maxWaiting)",
        replace: "createGroupedQuota(maxWaiting, maxWaiting)",
      },
    ],
    test: { file: "gateway/gateway.test.ts", title: "slow uploads and idle readers" },
  },
  {
    name: "files of any size",
    breaks: "a file above the limit is refused",
    edits: [
      {
        file: "gateway/submission/parse-from.ts",
        search: "maxBytes: config.limits.maxFileBytes",
        replace: "maxBytes: Infinity",
      },
    ],
    test: { file: "gateway/gateway.test.ts", title: "a file above the limit" },
  },
  {
    name: "header overrides certificate",
    breaks: "only its certificate authenticates a bank",
    edits: [
      {
        file: "gateway/api/authentication.ts",
        search: "const candidates = certificate",
        replace: "const candidates = certificate && !bic",
      },
    ],
    test: { file: "gateway/http/tls.test.ts", title: "whatever the header says" },
  },
  {
    name: "revoked connections stay",
    breaks: "a revocation closes open connections",
    edits: [
      { file: "gateway/api/client-tls.ts", search: "isRevoked?.(socket.getPeerX509Certificate())", replace: "false" },
    ],
    test: { file: "gateway/http/tls.test.ts", title: "a revoked certificate is refused" },
  },
  {
    name: "one time share for all banks",
    breaks: "each bank has its share of a gateway's time",
    edits: [
      { file: "gateway/runtime/fair-cpu-scheduler.ts", search: "{ sender: institution }", replace: '{ sender: "" }' },
    ],
    test: { file: "gateway/runtime/fair-cpu-scheduler.slow.test.ts", title: "another's backlog" },
  },
  {
    name: "work never yields",
    breaks: "long work runs in slices",
    edits: [{ file: "lib/async/cooperative-scheduler.ts", search: " && now() - began < TIME_SLICE_MS", replace: "" }],
    test: { file: "validator/driver/mempool/batch-receiver.test.ts", title: "whatever one member pushes" },
  },
  {
    name: "forged outcome delivered",
    breaks: "an outcome needs reports of more than F power",
    edits: [{ file: "gateway/chain/block-quorum.ts", search: "sum > faultPower", replace: "sum > 0" }],
    test: { file: "gateway/delivery/outcome-delivery.slow.test.ts", title: "an outcome counts only" },
  },
  {
    name: "one acceptance outweighs refusals",
    breaks: "an acceptance that others contradict is checked",
    edits: [
      {
        file: "gateway/chain/validator-client.ts",
        search: "isDisputed = executed !== undefined",
        replace: "isDisputed = false",
      },
    ],
    test: { file: "gateway/replicas.slow.test.ts", title: "accepts a settled file as new" },
  },
  {
    name: "second answer ignored",
    breaks: "the answer to a resubmission may reveal an outcome",
    edits: [{ file: "gateway/submission/resubmission.ts", search: "await pending.adopt(answer);", replace: "{}" }],
    test: { file: "gateway/replicas.slow.test.ts", title: "the first one asked" },
    failsWith: "expected 'ACSP' to be 'ACSC'",
  },
  {
    name: "dropped bundle not replaced",
    breaks: "a refused bundle's payments are signed by their banks",
    edits: [
      {
        file: "gateway/submission/resubmission.ts",
        search: 'answer.kind === "refused" || acceptedBy.length > 2',
        replace: "false",
      },
    ],
    test: { file: "gateway/submission/payment-bundler.test.ts", title: "that one validator drops" },
    failsWith: "expected 2 to be 1",
  },
  {
    name: "resubmitted to the same validator",
    breaks: "a dropped message goes to another validator",
    edits: [
      {
        file: "gateway/submission/resubmission.ts",
        search: "!acceptedBy.includes(seat)",
        replace: "acceptedBy.includes(seat)",
      },
    ],
    test: { file: "gateway/submission/resubmission.test.ts", title: "accepts and drops" },
  },
];
