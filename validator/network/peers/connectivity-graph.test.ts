import { describe, expect, test } from "vitest";
import { createConnectivity } from "./connectivity-graph.ts";

const encodeList = (...names: string[]) => Buffer.from(names.join("\n"), "latin1");

describe("relaying is needed", () => {
  const all = new Set(["b", "c", "d"]);

  function reachOf(...connected: string[]) {
    const reach = createConnectivity("a");
    reach.setPeers(all);
    for (const peer of connected) reach.connected(peer);
    return reach;
  }

  test("not while all members are connected, nor for a member that no peer reaches", () => {
    expect(reachOf("b", "c", "d").needsRelay).toBe(false);
    const reach = reachOf("b", "c");
    reach.receiveList("b", encodeList("a", "c"));
    reach.receiveList("c", encodeList("a", "b"));
    expect(reach.needsRelay).toBe(false);
  });

  test("while a peer reaches a member that this process does not", () => {
    const reach = reachOf("b", "c");
    reach.receiveList("b", encodeList("a", "d"));
    expect(reach.needsRelay).toBe(true);
    reach.receiveList("b", encodeList("a"));
    expect(reach.needsRelay).toBe(false);
    reach.receiveList("c", encodeList("d"));
    reach.connected("d");
    expect(reach.needsRelay).toBe(false);
    reach.disconnected("d");
    expect(reach.needsRelay).toBe(true);
    reach.disconnected("c");
    expect(reach.needsRelay).toBe(false);
  });

  test("for an author that lacks a link to a member, also one that was a learner", () => {
    const reach = reachOf("b", "c", "learner");
    expect(reach.needsRelayFor("b")).toBe(true);
    reach.receiveList("b", encodeList("a", "c", "learner"));
    reach.receiveList("c", encodeList("a", "b"));
    expect(["b", "c"].map(reach.needsRelayFor)).toEqual([false, false]);
    reach.setPeers(new Set([...all, "learner"]));
    expect(["b", "c"].map(reach.needsRelayFor)).toEqual([false, true]);
  });

  test("not for names that are no members", () => {
    const reach = reachOf("b", "c", "d");
    reach.receiveList("b", encodeList("a", "stranger"));
    expect(reach.needsRelay).toBe(false);
    reach.setPeers(new Set(["b", "c"]));
    expect(reach.needsRelay).toBe(false);
  });

  test("not for names beyond the first thousand, which no swarm has", () => {
    const reach = reachOf("b", "c");
    reach.receiveList("b", encodeList(...Array<string>(1_000).fill(""), "d"));
    expect(reach.needsRelay).toBe(false);
  });
});

test("a disconnected member is gone if no peer reaches it, and relayed otherwise; each is reported once", () => {
  const reach = createConnectivity("a");
  reach.setPeers(new Set(["b", "c"]));
  reach.connected("b");
  reach.connected("c");
  expect(reach.changes()).toEqual([]);
  reach.receiveList("b", encodeList("a", "c"));
  reach.disconnected("c");
  expect(reach.changes()).toEqual([{ peer: "c", event: "relayed" }]);
  reach.receiveList("b", encodeList("a"));
  expect(reach.changes()).toEqual([{ peer: "c", event: "gone" }]);
  expect(reach.changes()).toEqual([]);
  reach.receiveList("b", encodeList("a", "c"));
  expect(reach.changes()).toEqual([{ peer: "c", event: "relayed" }]);
  reach.disconnected("b");
  expect(reach.changes()).toEqual([
    { peer: "c", event: "gone" },
    { peer: "b", event: "gone" },
  ]);
  reach.connected("c");
  expect(reach.changes()).toEqual([]);
});

test("a list names this process's connections; a malformed list is refused", () => {
  const reach = createConnectivity("a");
  reach.setPeers(new Set(["b"]));
  reach.connected("b");
  expect(Buffer.from(reach.encode()).toString()).toBe("b");
  expect(reach.receiveList("b", encodeList("x".repeat(200)))).toBe(false);
  expect(reach.receiveList("b", new Uint8Array(70_000).fill(10))).toBe(false);
});
