import { type GossipSub, TopicValidatorResult } from "@chainsafe/libp2p-gossipsub";
import { expect, test } from "vitest";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { peerName } from "../libp2p-peer-id.ts";
import { defaultNetworkLimits as limits } from "../limits.ts";
import { createGossipCipher } from "./encryption.ts";
import { signEnvelope } from "./envelope.ts";
import { consensusTopic, createGossip, type GossipCounters } from "./gossip.ts";
import { createGossipRateLimiter } from "./rate-limit.ts";

const { Accept, Ignore, Reject } = TopicValidatorResult;
const topic = consensusTopic("chain");
const signer = ed25519Signer(new Uint8Array(32).fill(1));
const forger = { ...ed25519Signer(new Uint8Array(32).fill(2)), publicKey: signer.publicKey };
const author = peerName(Buffer.from(signer.publicKey).toString("hex"));

function startReceiver(forwards: boolean) {
  const topicValidators = new Map<string, (relay: unknown, message: unknown) => TopicValidatorResult>();
  const penalized: string[] = [];
  const delivered: string[] = [];
  const [cipher, sealing] = [createGossipCipher("chain", author), createGossipCipher("chain", "bob")];
  createGossip({
    service: { topicValidators } as unknown as GossipSub,
    chainId: "chain",
    signer,
    sealing,
    limits,
    counters: {} as GossipCounters,
    rateLimiter: createGossipRateLimiter(sealing, { allowed: new Map([[author, undefined]]) }, () => 0),
    shouldForward: () => forwards,
    deliver: (from) => void delivered.push(from),
    penalize: (peer) => void penalized.push(peer),
    requestKey() {},
  });
  sealing.addSenderKey(author, cipher.ownKey);
  const seal = () => cipher.seal(Buffer.from("vote"));
  const receive = (relay: string, by = signer, frame = seal(), relayFlag = 0) =>
    topicValidators.get(topic)?.(relay, { data: signEnvelope(by, topic, frame, relayFlag) });
  return { seal, receive, penalized, delivered };
}

test("a message sealed with a wrong key penalizes its author, not the relay", () => {
  const { seal, receive, penalized } = startReceiver(true);
  const frame = seal();
  frame[frame.length - 1]! ^= 1;
  expect(receive("relay", signer, frame)).toBe(Ignore);
  expect(penalized).toEqual([author]);
});

test.each([
  ["from a relay", "relay", false],
  ["that is to be forwarded", author, true],
])("a message %s needs its author's signature", (_, relay, forwards) => {
  const { receive, delivered } = startReceiver(forwards);
  expect([receive(relay, forger), receive(relay)]).toEqual([Reject, Accept]);
  expect(delivered).toEqual([author]);
});

test("messages from a fully connected author are delivered up to its quota, and not forwarded", () => {
  const { receive, delivered } = startReceiver(false);
  for (let i = 0; i < 600; i++) expect(receive(author)).toBe(Ignore);
  expect(delivered.length).toBeGreaterThan(500);
  expect(delivered.length).toBeLessThanOrEqual(512);
});

test("a flagged message is forwarded before its author's list of links has arrived", () => {
  const { seal, receive } = startReceiver(false);
  expect([forger, signer].map((by) => receive(author, by, seal(), 1))).toEqual([Reject, Accept]);
});
