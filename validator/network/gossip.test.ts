import { type GossipSub, TopicValidatorResult } from "@chainsafe/libp2p-gossipsub";
import { expect, test } from "vitest";
import { consensusTopic, createGossip, type GossipCounters } from "./gossip.ts";
import { createGossipCipher } from "./gossip-encryption.ts";
import { defaultNetworkLimits as limits } from "./limits.ts";

test("a message sealed with a wrong key penalizes its author, not the relay", () => {
  const topicValidators = new Map<string, (relay: unknown, message: unknown) => TopicValidatorResult>();
  const penalized: string[] = [];
  const [mallory, sealing] = [createGossipCipher("chain", "mallory"), createGossipCipher("chain", "bob")];
  createGossip({
    service: { topicValidators } as unknown as GossipSub,
    chainId: "chain",
    sealing,
    limits,
    counters: {} as GossipCounters,
    allowed: () => true,
    shouldForward: () => true,
    deliver() {},
    penalize: (peer) => void penalized.push(peer),
    requestKey() {},
  });
  sealing.addSenderKey("mallory", mallory.ownKey);
  const data = mallory.seal(Buffer.from("vote"));
  data[data.length - 1] = (data[data.length - 1] ?? 0) ^ 1;
  const receive = topicValidators.get(consensusTopic("chain"));
  expect(receive?.("honest", { type: "signed", from: "mallory", data })).toBe(TopicValidatorResult.Ignore);
  expect(penalized).toEqual(["mallory"]);
});
