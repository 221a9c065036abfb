/**
 * Gossips consensus messages to all members over one gossipsub topic for each chain. Messages are signed by their
 * sender, sealed, and checked on arrival.
 */
import { hash } from "node:crypto";
import {
  type GossipSub,
  gossipsub,
  type Message,
  StrictNoSign,
  TopicValidatorResult,
} from "@chainsafe/libp2p-gossipsub";
import type { PeerId } from "@libp2p/interface";
import type { Ed25519Signer } from "../../../lib/keys/ed25519.ts";
import type { PeerName } from "../../driver/io-interfaces.ts";
import type { NetworkLimits } from "../limits.ts";
import { type GossipCipher, sealOverhead } from "./encryption.ts";
import { signEnvelope, splitEnvelope, verifyEnvelope } from "./envelope.ts";
import { createGossipPacer, type GossipRateLimiter } from "./rate-limit.ts";

/** Returns the topic of a chain's consensus messages. */
export function consensusTopic(chainId: string): string {
  return `${chainId}/validator-swarm/1/consensus`;
}

/** Maximum bytes that a message's other fields add to its data on the wire. */
const envelopeBytes = 1_024;
/** Largest gossipsub RPC, bytes. A reply to a request for missed messages may hold several. */
const maxRpcBytes = 8 * 1024 * 1024;
/** Maximum bytes buffered for a peer that does not read. Beyond that the stream is reset and the peer reconnects. */
const maxOutboundBytes = 16 * 1024 * 1024;
/**
 * The library's limits, except for messages: each costs a signature check, and all of an RPC are checked at once. Only
 * replies to requests for missed messages have more than one. Longer ones are dropped: consensus repeats what matters.
 */
const rpcLimits = {
  maxMessages: 512,
  maxSubscriptions: 5_000,
  maxControlMessages: 5_000,
  maxIhaveMessageIDs: 5_000,
  maxIwantMessageIDs: 5_000,
  maxIdontwantMessageIDs: 512,
  maxPeerInfos: 16,
};

/** Scores come only from penalties and invalid messages. */
const topicScore = {
  topicWeight: 1,
  timeInMeshWeight: 0,
  timeInMeshQuantum: 1_000,
  timeInMeshCap: 1,
  firstMessageDeliveriesDecay: 0.5,
  firstMessageDeliveriesCap: 1,
  meshMessageDeliveriesDecay: 0.5,
  meshMessageDeliveriesCap: 1,
  meshMessageDeliveriesThreshold: 1,
  meshMessageDeliveriesWindow: 10,
  meshMessageDeliveriesActivation: 1_000,
  meshFailurePenaltyDecay: 0.5,
  invalidMessageDeliveriesWeight: -10,
  invalidMessageDeliveriesDecay: 0.9,
  firstMessageDeliveriesWeight: 0,
  // Members with nothing to say are silent by design.
  meshMessageDeliveriesWeight: 0,
  meshFailurePenaltyWeight: 0,
};

/**
 * Creates the gossipsub service. `score`: what a peer lost by penalties, at most 0. Messages are published by flooding:
 * all members are connected, so one hop delivers, and the small mesh relays around links that are down.
 */
export function createGossipService(
  chainId: string,
  score: (peer: PeerName) => number,
  limits: NetworkLimits,
  rateLimiter: GossipRateLimiter,
) {
  const topic = consensusTopic(chainId);
  return gossipsub({
    // Messages carry their own signature (`gossip/envelope.ts`). The id covers it, so a forgery shadows no message.
    globalSignaturePolicy: StrictNoSign,
    msgIdFn: ({ data }) => hash("sha256", data, "buffer"),
    // Throwing here drops a message before the library remembers it, and penalizes no peer.
    fastMsgIdFn({ from, data = none }) {
      if (from !== undefined) throw new Error("gossip with a field that its signature does not cover");
      const { author, frame } = splitEnvelope(data);
      if (!rateLimiter.admits(author, frame)) throw rateLimitError;
      return hash("sha256", data, "base64");
    },
    msgIdToStrFn: (id) => Buffer.from(id.buffer, id.byteOffset, id.byteLength).toString("latin1"),
    allowedTopics: [topic],
    floodPublish: true,
    // One encoding serves all peers. Despite the option's name nothing waits.
    batchPublish: true,
    emitSelf: false,
    fallbackToFloodsub: false,
    allowPublishToZeroTopicPeers: true,
    ignoreDuplicatePublishError: true,
    doPX: false,
    tagMeshPeers: false,
    D: 3,
    Dlo: 2,
    Dhi: 6,
    Dscore: 2,
    Dout: 1,
    Dlazy: 3,
    heartbeatInterval: 1_000,
    seenTTL: 60_000,
    // Messages are small, so an IDONTWANT to the mesh costs more than a duplicate.
    idontwantMinDataSize: limits.gossipBytes,
    maxInboundStreams: 2,
    maxOutboundStreams: 2,
    maxInboundDataLength: Math.max(maxRpcBytes, limits.gossipBytes + sealOverhead + envelopeBytes),
    maxOutboundBufferSize: maxOutboundBytes,
    decodeRpcLimits: rpcLimits,
    scoreParams: {
      topics: {
        [topic]: topicScore,
      },
      appSpecificScore: (peer) => score(peer),
      appSpecificWeight: 10,
      // Several members behind one address are no sign of an attack, because only listed peers may connect.
      IPColocationFactorWeight: 0,
      behaviourPenaltyWeight: -1,
      behaviourPenaltyThreshold: 6,
      behaviourPenaltyDecay: 0.9,
      retainScore: 600_000,
    },
    scoreThresholds: {
      gossipThreshold: -100,
      publishThreshold: -200,
      graylistThreshold: -300,
      acceptPXThreshold: 1_000_000,
      opportunisticGraftThreshold: 0,
    },
  });
}

const none = new Uint8Array(0);
const rateLimitError = new Error("gossip above its author's rate limit, or from an unknown author");

export interface GossipCounters {
  /** Messages on gossipsub: received (without duplicates), and published (counted for each recipient). */
  messagesIn: number;
  messagesOut: number;
  bytesIn: number;
  bytesOut: number;
  /** Frames dropped because their key never came, or because there was no room to wait for it. */
  unsealedDropped: number;
  /** Frames that waited for their key. */
  parked: number;
  replayed: number;
  refused: number;
  publishFailed: number;
  /** Broadcasts on the direct streams: received, sent (counted for each peer), and dropped because of a full queue. */
  directIn: number;
  directOut: number;
  directFailed: number;
}

export interface GossipOptions {
  readonly service: GossipSub;
  readonly chainId: string;
  readonly sealing: GossipCipher;
  readonly limits: NetworkLimits;
  readonly counters: GossipCounters;
  /** Signs with this process's peer key. */
  readonly signer: Ed25519Signer;
  readonly rateLimiter: GossipRateLimiter;
  /** Returns whether a message that came straight from this author has to be forwarded to the mesh. */
  readonly shouldForward: (author: PeerName) => boolean;
  readonly deliver: (from: PeerName, bytes: Uint8Array) => void;
  readonly penalize: (peer: PeerName, reason: string) => void;
  readonly requestKey: (peer: PeerName) => void;
}

export interface Gossip {
  /** Subscribes to the topic, once the service runs. */
  join(): void;
  /**
   * Publishes within the rate limit. Resolves to the peers that the message was written to, without waiting for quota:
   * a message that joins the backlog has none yet. Never rejects.
   */
  publish(bytes: Uint8Array, needsRelay?: boolean): Promise<readonly PeerName[]>;
  /** Takes a sender's key and delivers the frames that waited for it. Returns false if the bytes are no key. */
  addSenderKey(from: PeerName, key: Uint8Array): boolean;
  /** Returns whether the peer wants this chain's messages. It says so once its gossip stream to this process is up. */
  subscribed(peer: PeerName): boolean;
  /** Returns the peers to which messages are relayed. It can take a heartbeat until a new link is among them. */
  mesh(): readonly PeerName[];
}

function createPublisher({ service, signer, sealing, counters }: GossipOptions, topic: string): Gossip["publish"] {
  const pace = createGossipPacer();
  async function write(bytes: Uint8Array, needsRelay: boolean): Promise<readonly PeerName[]> {
    try {
      // Sealed after the delay, because the key may have been rotated meanwhile.
      const frame = sealing.seal(bytes);
      const { recipients } = await service.publish(topic, signEnvelope(signer, topic, frame, Number(needsRelay)));
      counters.messagesOut += recipients.length;
      counters.bytesOut += frame.length;
      return recipients.map(String);
    } catch {
      // The service is stopping.
      counters.publishFailed += 1;
      return [];
    }
  }
  return async (bytes, needsRelay = false) => {
    const delayMs = pace(bytes.length + sealOverhead);
    if (delayMs === 0) return await write(bytes, needsRelay);
    // The backlog is full. Consensus retransmits what matters.
    if (delayMs === undefined) counters.publishFailed += 1;
    else setTimeout(write, delayMs, bytes, needsRelay).unref();
    return [];
  };
}

export function createGossip(options: GossipOptions): Gossip {
  const { service, sealing, limits, counters, rateLimiter } = options;
  const topic = consensusTopic(options.chainId);
  // The validator delivers messages: it runs once for each, before it is relayed, and its verdict scores the relay.
  service.topicValidators.set(topic, receive);

  function receive(relay: PeerId, message: Message): TopicValidatorResult {
    const envelope = splitEnvelope(message.data);
    const { author, frame } = envelope;
    const from = rateLimiter.nameOf(author);
    // The quota is checked again because the library admits all messages of an RPC before it validates the first.
    if (from === undefined || !rateLimiter.admits(author, frame)) return TopicValidatorResult.Ignore;
    // TLS authenticates a message that comes straight from its author, but that proves nothing to the next hop.
    const isSingleHop = relay.toString() === from && envelope.relayFlag === 0 && !options.shouldForward(from);
    if (!isSingleHop && !verifyEnvelope(envelope, topic)) return TopicValidatorResult.Reject;
    rateLimiter.count(author, frame);
    if (frame.length > limits.gossipBytes + sealOverhead) {
      counters.refused += 1;
      options.penalize(from, "a gossip message above the size limit");
      return TopicValidatorResult.Reject;
    }
    counters.messagesIn += 1;
    counters.bytesIn += frame.length;
    const verdict = open(from, frame);
    // "Ignore" ends the propagation of a delivered message, and changes no score.
    return isSingleHop ? TopicValidatorResult.Ignore : verdict;
  }

  function open(from: PeerName, frame: Uint8Array): TopicValidatorResult {
    const opened = sealing.open(from, frame);
    switch (opened.kind) {
      case "ok":
        options.deliver(from, opened.bytes);
        return TopicValidatorResult.Accept;
      case "replayed":
        counters.replayed += 1;
        return TopicValidatorResult.Ignore;
      case "parked":
      case "dropped":
        if (opened.kind === "parked") counters.parked += 1;
        else counters.unsealedDropped += 1;
        if (opened.needsKeyRequest) options.requestKey(from);
        // Other members may have the key, so the frame is relayed.
        return TopicValidatorResult.Accept;
      case "forged":
        counters.refused += 1;
        options.penalize(from, "a gossip message that its own key did not seal");
        // Only the author is to blame: the relay may lack the key, or have received another one.
        return TopicValidatorResult.Ignore;
    }
  }

  return {
    join: () => service.subscribe(topic),
    publish: createPublisher(options, topic),
    addSenderKey(from, key) {
      const waiting = sealing.addSenderKey(from, key);
      if (!waiting) return false;
      for (const frame of waiting) open(from, frame);
      return true;
    },
    subscribed: (peer) => service.getSubscribers(topic).some((subscriber) => subscriber.toString() === peer),
    // The library's class has this public method, but its interface omits it.
    mesh: () => (service as GossipSub & { getMeshPeers(topic: string): string[] }).getMeshPeers(topic),
  };
}
