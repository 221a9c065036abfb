import { createServer } from "node:http2";
import { createServer as createTcpServer, type Socket } from "node:net";
import { afterEach, beforeAll, expect, test } from "vitest";
import {
  type Behaviour,
  honestBehaviour,
  listen,
  type Served,
  type SimulatedChain,
  serveBehaviour,
  startSimulatedChain,
} from "../../../testkit/virtual-time/validators.ts";
import { systemClock, waitForAbort } from "../../kube/clock.ts";
import type { Report } from "../../plan/observed-state-types.ts";
import { createReportCollector } from "./report-collector.ts";

let chain: SimulatedChain;
const open: { close: () => Promise<void> }[] = [];

beforeAll(async () => {
  chain = await startSimulatedChain(52, 2);
});
afterEach(async () => {
  // Closes the newest first, so that clients close before servers.
  for (const each of open.splice(0).reverse()) await each.close();
});

/** Watches these pods with a known genesis. */
function watch(urls: Readonly<Record<string, string>>, { roundEveryMs = 100 } = {}) {
  const changes: string[] = [];
  const waiting = new Set<() => void>();
  const onChange = (identity: string) => {
    changes.push(identity);
    for (const recheck of [...waiting]) recheck();
  };
  // The simulated chain has its own date.
  const clock = { ...systemClock, wall: () => chain.swarm.chain.genesis.time + performance.now() };
  const collector = createReportCollector({ clock, site: "00", onChange, statusEveryMs: 50, roundEveryMs });
  collector.setTargets(Object.entries(urls).map(([identity, url]) => ({ identity, podUid: `uid ${identity}`, url })));
  expect(collector.setGenesis(chain.genesis)).toBe("");
  const until = <T>(find: () => T | undefined): Promise<T> =>
    new Promise((resolve) => {
      const recheck = () => {
        const found = find();
        if (found === undefined) return;
        waiting.delete(recheck);
        resolve(found);
      };
      waiting.add(recheck);
      recheck();
    });
  const watched = { ...collector, changes, until };
  open.push(watched);
  return watched;
}

async function serve(behaviour: Behaviour): Promise<string> {
  const served = await serveBehaviour(behaviour);
  open.push(served);
  return served.url;
}

const isProven = (report: Report | undefined) => (report?.sets.kind === "verified" ? report : undefined);

/** A TCP server that treats every connection this way. */
async function serveTcp(onConnection: (socket: Socket) => void): Promise<Served> {
  const server = createTcpServer((socket) => {
    socket.on("error", () => {});
    onConnection(socket);
  });
  const served = await listen(server);
  open.push(served);
  return served;
}

test("an honest validator is reported at once, whatever nine others do", async () => {
  const good = honestBehaviour(chain, 0);
  const silence = await serveTcp(() => {});
  const garbage = await serveTcp((socket) => socket.write(Buffer.from("HTTP/1.1 200 OK\r\n\r\n")));
  const refusal = await serveTcp((socket) => socket.destroy());
  const never = () => new Promise<never>(() => {});
  const broken = await listen(
    createServer((_, response) => {
      response.writeHead(200, { "content-type": "application/proto" });
      response.end(Buffer.alloc(1_000, 0xff));
    }),
  );
  open.push(broken);
  const enormous = Buffer.alloc(12 << 20, 1);
  const collector = watch({
    honest: await serve(good),
    silence: silence.url,
    garbage: garbage.url,
    refusal: refusal.url,
    broken: broken.url,
    nothing: await serve({}),
    hanging: await serve({ ...good, getChainReport: never }),
    enormous: await serve({ ...good, getChainReport: () => ({ header: enormous }) }),
    wide: await serve({
      ...good,
      async *watchStatus(_, { signal }) {
        yield { role: "validator", liveMembers: Array.from({ length: 1 << 20 }, (_, i) => `seat-${i}`) };
        // The end of the stream would be an error too, whatever the size.
        await waitForAbort(signal);
      },
    }),
    forged: await serve({
      ...good,
      getChainReport: async (request, context) => ({
        ...(await good.getChainReport!(request, context)),
        handovers: Array.from({ length: 1_000 }, () => new Uint8Array(500)),
      }),
    }),
  });
  const report = await collector.until(() => isProven(collector.report("honest")));
  expect(report).toMatchObject({
    identity: "honest",
    podUid: "uid honest",
    role: "validator",
    voting: true,
    epoch: 2,
    keys: { kind: "verified" },
    height: { kind: "verified" },
    sets: { value: { current: { epoch: 2 } } },
  });
  // Each has answered, and only its answer is at fault.
  for (const identity of ["garbage", "refusal", "broken", "nothing", "wide", "enormous"])
    await expect.poll(() => collector.lastError(identity) || isProven(collector.report(identity))).toBeTruthy();
  for (const identity of ["silence", "garbage", "refusal", "broken", "nothing", "wide"])
    expect(isProven(collector.report(identity))).toBeUndefined();
  // The statement is reported, but nothing in it is proven.
  await collector.until(() => collector.report("forged")?.sets.kind === "unverified" || undefined);
  expect(collector.report("forged")).toMatchObject({ keys: { kind: "verified" }, height: { kind: "unverified" } });
  expect(collector.lastError("forged")).toBe("too many handovers");
  expect(collector.report("hanging")).toMatchObject({ sets: { kind: "absent" } });
});

test("keys are unverified without a signed challenge, because a proof of possession can be copied", async () => {
  const good = honestBehaviour(chain, 0);
  const signature = (length: number) => ({ ...good, getIdentity: identityWith(good, length) });
  const collector = watch({ copied: await serve(signature(64)), unsigned: await serve(signature(0)) });
  for (const identity of ["copied", "unsigned"]) {
    const keys = await collector.until(() => collector.report(identity)?.keys);
    expect(keys).toMatchObject({ kind: "unverified", value: { blsKey: expect.stringMatching(/^[0-9a-f]{96}$/) } });
  }
});

function identityWith(behaviour: Behaviour, length: number): NonNullable<Behaviour["getIdentity"]> {
  return async (request, context) => ({
    ...(await behaviour.getIdentity!(request, context)),
    signature: new Uint8Array(length).fill(7),
  });
}

test("oversized status fields are truncated", async () => {
  const status = {
    role: "emperor",
    voting: true,
    epoch: 2n ** 63n,
    finalizedHeight: 2n ** 64n - 1n,
    stateRoot: new Uint8Array(4_096),
    liveMembers: ["seat-1", "seat-1", "../../etc", "x".repeat(64), ""],
  };
  const collector = watch({
    odd: await serve({
      ...honestBehaviour(chain, 0),
      async *watchStatus(_, { signal }) {
        yield status;
        await waitForAbort(signal);
      },
    }),
  });
  const report = await collector.until(() => collector.report("odd"));
  expect(report).toMatchObject({ role: "unknown", epoch: -1, liveMembers: ["seat-1"] });
  expect(JSON.stringify(report).length).toBeLessThan(2_000);
});

test("a status flood is throttled, and a Byzantine validator is polled with growing backoff", async () => {
  let sent = 0;
  let asked = 0;
  const flood: Behaviour = {
    ...honestBehaviour(chain, 0),
    async *watchStatus(_, { signal }) {
      for (let epoch = 3n; !signal.aborted; epoch += 1n) {
        sent += 1;
        yield { role: "validator", epoch, finalizedHeight: 1_000_000n, liveMembers: Array(500).fill("seat-0") };
      }
    },
    async getChainReport(request, context) {
      asked += 1;
      const answer = await honestBehaviour(chain, 0).getChainReport!(request, context);
      return { ...answer, finalization: new Uint8Array(200) };
    },
  };
  const collector = watch(
    { flood: await serve(flood), honest: await serve(honestBehaviour(chain, 1)) },
    { roundEveryMs: 20 },
  );
  await collector.until(() => isProven(collector.report("honest")));
  await collector.until(() => (collector.changes.filter((each) => each === "flood").length > 20 ? true : undefined));
  // Only as much was sent as the connection buffers and what was read; a status has about 4 KiB.
  expect(sent).toBeLessThan(2_000);
  expect(asked).toBe(1);
  expect(collector.report("flood")).toMatchObject({ sets: { kind: "unverified" } });
});

test("a disconnected validator's report expires, and its identity is checked again on reconnect", async () => {
  const good = honestBehaviour(chain, 0);
  const first = await serveBehaviour(good);
  const collector = watch({ one: first.url });
  await collector.until(() => isProven(collector.report("one")));
  await first.close();
  await collector.until(() => (collector.report("one") === undefined ? true : undefined));
  expect(collector.lastError("one")).not.toBe("");
  // A restarted pod may have another port, and has another uid.
  const again = await serve(honestBehaviour(chain, 1));
  collector.setTargets([{ identity: "one", podUid: "another", url: again }]);
  const report = await collector.until(() => isProven(collector.report("one")));
  expect(report.podUid).toBe("another");
  collector.setTargets([]);
  expect(collector.reports()).toEqual([]);
});

test("verified keys are kept when the first status arrives much later", async () => {
  const good = honestBehaviour(chain, 0);
  const forgotten = Promise.withResolvers<void>();
  let streams = 0;
  const slow: Behaviour = {
    ...good,
    async *watchStatus(request, context) {
      streams += 1;
      if (streams === 2) await forgotten.promise;
      for await (const status of good.watchStatus!(request, context)) {
        yield status;
        if (streams === 1) return;
      }
    },
  };
  const collector = watch({ one: await serve(slow) });
  await collector.until(() => collector.report("one"));
  // The former statement expires after a while; meanwhile the validator has proven its keys again.
  await collector.until(() => (collector.report("one") === undefined ? true : undefined));
  forgotten.resolve();
  const report = await collector.until(() => collector.report("one"));
  expect(report.keys.kind).toBe("verified");
  expect(streams).toBe(2);
});

test("governance is submitted through a learner when no validator responds", async () => {
  const submittedTo: string[] = [];
  const answering = (role: string): Promise<string> =>
    serve({
      ...honestBehaviour(chain, 0),
      async *watchStatus(_, { signal }) {
        yield { role };
        await waitForAbort(signal);
      },
      submitGovernance() {
        submittedTo.push(role);
        return {};
      },
    });
  const learner = await answering("learner");
  const collector = watch({ learner, validator: await answering("validator") });
  await collector.until(() => collector.report("learner") && collector.report("validator"));
  expect(await collector.submitGovernance(new Uint8Array(1))).toEqual({ kind: "done" });
  collector.setTargets([{ identity: "learner", podUid: "uid learner", url: learner }]);
  expect(await collector.submitGovernance(new Uint8Array(1))).toEqual({ kind: "done" });
  expect(submittedTo).toEqual(["validator", "learner"]);
});
