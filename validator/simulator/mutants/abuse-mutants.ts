/** Mutants that lift a limit on what one peer or client may use, each caught by a test that abuses it. */
import type { Mutant } from "./types.ts";

export const abuseMutants: readonly Mutant[] = [
  {
    name: "no quota between members",
    breaks: "a member's unordered batches are bounded",
    edits: [
      {
        file: "validator/driver/mempool/batch-storage-quotas.ts",
        search: " && bytes + more <= limits.pendingBytesPerPeer",
        replace: "",
      },
    ],
    test: { file: "validator/driver/mempool/batch-storage-quotas.test.ts", title: "announced batches are charged" },
  },
  {
    name: "forged batches are free",
    breaks: "ordering a forged batch does not release its quota",
    edits: [
      {
        file: "validator/driver/mempool/batch-storage-quotas.ts",
        search: "charge ? usage.forged + ",
        replace: "charge ? ",
      },
    ],
    test: {
      file: "validator/driver/mempool/batch-storage-quotas.test.ts",
      title: "do not release the quota of forged batches",
    },
  },
  {
    name: "repeated messages are free",
    breaks: "repeats beyond an allowance keep their quota",
    edits: [
      {
        file: "validator/driver/mempool/batch-storage-quotas.ts",
        search: "Math.max(0, repeated - allowed)",
        replace: "0",
      },
    ],
    test: { file: "validator/driver/mempool/batch-storage-quotas.test.ts", title: "old messages in new batches" },
  },
  {
    name: "a bank's waste is free",
    breaks: "useless messages are charged to their bank",
    edits: [{ file: "validator/driver/mempool/submission-queue.ts", search: "part === 0 ||", replace: "true ||" }],
    test: { file: "validator/driver/mempool/wasted-quota.test.ts", title: "uses up its own quota" },
  },
  {
    name: "one bank fills the queue",
    breaks: "a sender gets only a share of the queue",
    edits: [
      {
        file: "validator/driver/mempool/submission-queue.ts",
        search: "capacity * maxSenderFraction",
        replace: "capacity",
      },
    ],
    test: { file: "validator/driver/mempool/submit-handler.test.ts", title: "queued messages leave capacity" },
  },
  {
    name: "unverified messages are free",
    breaks: "a message takes queue capacity before it is verified",
    edits: [
      {
        file: "validator/driver/mempool/admission.ts",
        search: "if (!free || kind !== creditBundle)",
        replace: "if (!free)",
      },
    ],
    test: { file: "validator/driver/overload.test.ts", title: "messages awaiting verification" },
  },
  {
    name: "every received message logged",
    breaks: "a peer's records in the audit trail are bounded in each view",
    edits: [
      { file: "validator/driver/audit-logger.ts", search: "tally.received <= maxMessagesPerView && ", replace: "" },
    ],
    test: { file: "validator/driver/audit-logger.test.ts", title: "in a flood of certificates" },
  },
  {
    name: "a flood hides a proposal",
    breaks: "what the core accepts is logged beyond the bound",
    edits: [
      {
        file: "validator/driver/audit-logger.ts",
        search: "deferred.set(message.proposal.block, log);",
        replace: "return undefined;",
      },
    ],
    test: { file: "validator/driver/audit-logger.test.ts", title: "repeats its vote before it proposes" },
  },
  {
    name: "every proposal verified",
    breaks: "a proposal is verified only if it may count",
    edits: [
      {
        file: "validator/driver/signing/gossip-router.ts",
        search: "proposalIgnoreReason(state(), header) !== undefined",
        replace: "false",
      },
    ],
    test: { file: "validator/driver/signing/gossip-router.test.ts", title: "only those of its turn are checked" },
  },
  {
    name: "learners' certificates unthrottled",
    breaks: "checks without a penalty take their sender's time share",
    edits: [
      {
        file: "validator/driver/signing/gossip-router.ts",
        search: "runThrottled(from, feedCertificate)",
        replace: "feedCertificate()",
      },
    ],
    test: { file: "validator/driver/signing/gossip-router.test.ts", title: "messages that cost their sender nothing" },
  },
  {
    name: "inbound queue unbounded",
    breaks: "a peer's waiting messages are bounded",
    edits: [
      {
        file: "validator/driver/signing/inbound-queue.ts",
        search: "queue.messages.length > messagesPerPeer || ",
        replace: "",
      },
    ],
    test: { file: "validator/driver/signing/gossip-router.test.ts", title: "however many another peer sends" },
  },
  {
    name: "gossip at any rate",
    breaks: "an author's gossip is limited in each second",
    edits: [
      {
        file: "validator/network/gossip-rate-limit.ts",
        search: "current.used += quotaFraction(frame.length)",
        replace: "current.used = 0",
      },
    ],
    test: { file: "validator/network/gossip-rate-limit.test.ts", title: "a flooding member" },
  },
  {
    name: "replays use their author's quota",
    breaks: "a replayed frame is dropped before it is counted",
    edits: [
      {
        file: "validator/network/gossip-rate-limit.ts",
        search: 'if (frameClass === "replayed") return undefined;',
        replace: "if (name === undefined) return undefined;",
      },
    ],
    test: { file: "validator/network/gossip-rate-limit.test.ts", title: "replaying a member's old frames" },
  },
  {
    name: "strangers' gossip verified",
    breaks: "only gossip of allowed authors is verified",
    edits: [
      {
        file: "validator/network/gossip-rate-limit.ts",
        search: 'name === undefined ? "replayed"',
        replace: 'name === undefined ? "unknown"',
      },
    ],
    test: { file: "validator/network/gossip-rate-limit.test.ts", title: "signed by non-members" },
  },
  {
    name: "reads never yield",
    breaks: "a stream is read only within its budget",
    edits: [{ file: "validator/network/read-budget.ts", search: "spent += costOf(length, header);", replace: "" }],
    test: { file: "validator/network/read-budget.test.ts", title: "a flood of small messages" },
  },
  {
    name: "unread bytes unbounded",
    breaks: "a peer that does not read is disconnected",
    edits: [
      {
        file: "validator/network/muxer.ts",
        search: "maxWriteBufferLength = maxUnreadBytes",
        replace: "maxWriteBufferLength = Infinity",
      },
    ],
    test: { file: "validator/network/muxer.test.ts", title: "left 16 MiB unread" },
  },
  {
    name: "frames beyond the window",
    breaks: "a multiplexer's frame must fit the window",
    edits: [{ file: "validator/network/muxer.ts", search: "length > windowBytes", replace: "false" }],
    test: { file: "validator/network/muxer.test.ts", title: "claims more than the window" },
  },
  {
    name: "frames of any size",
    breaks: "a frame above the limit is refused by its header",
    edits: [{ file: "validator/network/frames.ts", search: " || length > maxBytes", replace: "" }],
    test: { file: "validator/network/malicious-peers.test.ts", title: "is refused by its header" },
  },
  {
    name: "no ban",
    breaks: "repeated penalties ban a peer",
    edits: [{ file: "validator/network/penalties.ts", search: "now + limits.banMs", replace: "0" }],
    test: { file: "validator/network/malicious-peers.test.ts", title: "a repeat offender" },
    failsWith: "instead of rejecting",
  },
  {
    name: "silent peers stay",
    breaks: "a peer that answers no ping is disconnected",
    edits: [
      {
        file: "validator/network/peer-links.ts",
        search: "now - session.lastReceivedAt > limits.unreachableAfterMs",
        replace: "false",
      },
    ],
    test: { file: "validator/network/malicious-peers.test.ts", title: "a peer that falls silent" },
  },
  {
    name: "few handshake slots",
    breaks: "one address cannot take all handshake slots",
    edits: [
      {
        file: "validator/network/libp2p-node.ts",
        search: "maxIncomingPendingConnections: maxHandshakes,",
        replace: "",
      },
    ],
    test: { file: "validator/network/malicious-peers.test.ts", title: "never finish their handshake" },
  },
  {
    name: "gossip of any size",
    breaks: "gossip above the limit costs its author a penalty",
    edits: [
      {
        file: "validator/network/gossip.ts",
        search: "frame.length > limits.gossipBytes + sealOverhead",
        replace: "false",
      },
    ],
    test: { file: "validator/network/malicious-peers.test.ts", title: "above the size limit" },
  },
  {
    name: "direct messages of any size",
    breaks: "a direct message above the limit costs its sender a penalty",
    edits: [{ file: "validator/network/peer-links.ts", search: "bytes.length > limits.gossipBytes", replace: "false" }],
    test: { file: "validator/network/malicious-peers.test.ts", title: "above the size limit" },
  },
  {
    name: "RPCs of any length",
    breaks: "a gossip RPC has a bounded number of messages",
    edits: [{ file: "validator/network/gossip.ts", search: "maxMessages: 512", replace: "maxMessages: Infinity" }],
    test: { file: "validator/network/malicious-peers.test.ts", title: "with more messages in one RPC" },
  },
  {
    name: "connections unbounded",
    breaks: "a new connection at the limit evicts another",
    edits: [{ file: "lib/net/connection-limits.ts", search: "connections.size >= maxOpen", replace: "false" }],
    test: { file: "lib/net/connection-limits.test.ts", title: "lock out no" },
  },
  {
    name: "idle connections stay",
    breaks: "a connection must bring a request in time",
    edits: [
      {
        file: "lib/net/connection-limits.ts",
        search: "() => socket.destroy(), firstRequestMs",
        replace: "() => {}, firstRequestMs",
      },
    ],
    test: { file: "lib/net/connection-limits.test.ts", title: "without a request is closed" },
  },
  {
    name: "every scrape computed",
    breaks: "scrapes take a bounded share of the time",
    edits: [{ file: "lib/net/endpoint-cpu-throttle.ts", search: "began < until", replace: "false" }],
    test: { file: "lib/net/endpoint-cpu-throttle.test.ts", title: "continuous metrics scraping" },
  },
  {
    name: "final blocks served at any rate",
    breaks: "requests for final blocks take a bounded share of the time",
    edits: [{ file: "lib/net/endpoint-cpu-throttle.ts", search: "wait > 0", replace: "false" }],
    test: { file: "lib/net/endpoint-cpu-throttle.test.ts", title: "continuous requests for final blocks" },
  },
  {
    name: "unread responses are free",
    breaks: "a call keeps its slot until its response is read",
    edits: [
      {
        file: "validator/rpc/concurrency-limit.ts",
        search: "if (stream.destroyed) release();",
        replace: "if (true) release();",
      },
    ],
    test: { file: "validator/rpc/concurrency-limit.test.ts", title: "does not read its responses" },
  },
  {
    name: "any subject is known",
    breaks: "an unknown subject may call nothing",
    edits: [
      {
        file: "validator/rpc/authorization.ts",
        search: "return subjects.has(caller.subject);",
        replace: "return true;",
      },
    ],
    test: { file: "validator/rpc/mtls.test.ts", title: "reads nothing, watches nothing" },
  },
  {
    name: "any bank acts for another",
    breaks: "a certificate acts only for its institution",
    edits: [
      { file: "validator/rpc/authorization.ts", search: " && certificateSubject === caller.subject", replace: "" },
    ],
    test: { file: "validator/rpc/mtls.test.ts", title: "an institution submits only its own" },
  },
  {
    name: "one bank takes all uploads",
    breaks: "a bank gets only a share of a gateway's uploads and readers",
    edits: [{ file: "lib/async/quota.ts", search: "left < 0 || !isFair", replace: "left < 0" }],
    test: { file: "gateway/gateway.test.ts", title: "slow uploads and idle readers" },
  },
  {
    name: "one bank takes all unread reports",
    breaks: "a bank's unread reports are bounded",
    edits: [{ file: "lib/async/quota.ts", search: "left < 0 || !isFair", replace: "false" }],
    test: { file: "gateway/http/abusive-clients.slow.test.ts", title: "does not read its responses" },
  },
  {
    name: "one bank takes all memory for files",
    breaks: "a bank gets only a share of the memory for files",
    edits: [{ file: "lib/async/quota.ts", search: "left < 0 || !isFair", replace: "left < 0" }],
    test: { file: "gateway/http/abusive-clients.slow.test.ts", title: "next large file waits" },
  },
];
