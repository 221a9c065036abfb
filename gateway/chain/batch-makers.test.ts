import { create } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Validator } from "../../client/validator-pool.ts";
import { electLeader } from "../../protocol/consensus/leader-election.ts";
import { testConfig } from "../../protocol/consensus/testing/cluster.ts";
import { seatIndex, view } from "../../protocol/consensus/types.ts";
import {
  GetDirectoryResponseSchema,
  SubmitResponse_Outcome as Outcome,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { directoryMessage } from "../../validator/rpc/services/to-proto.ts";
import { testDirectory } from "../testing/directory-fixture.ts";
import { preferredMaker } from "./batch-makers.ts";
import { readDirectory } from "./participant-directory.ts";
import { submitWithFailover } from "./validator-client.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const regionOf = (seat: number) => seat % 4;

/** Every seat is a site with one gateway. Returns a function for each gateway that sends, and gives the accepting seat. */
function gatewaysOf(size: number, faults = new Map<number, "silent" | "slow" | "full">()) {
  const seats = Array.from({ length: size }, (_, n) => n);
  const response = testDirectory(seats.map(String));
  for (const [n, member] of response.members.entries()) member.region = `region-${regionOf(n)}`;
  const directory = readDirectory(response);
  const connect = (from: number, to: number) => ({
    seat: String(to),
    isRemote: from !== to,
    isSilent: () => faults.get(to) === "silent",
    roundTripMs: () => (regionOf(from) === regionOf(to) ? 5 : 100),
    client: {
      async submit() {
        if (faults.get(to) === "full") throw new ConnectError("full", Code.ResourceExhausted);
        return faults.has(to) ? new Promise(() => {}) : { outcome: Outcome.ACCEPTED, height: 0n };
      },
    },
  });
  return seats.map((from) => {
    const validators = seats.map((to) => connect(from, to) as unknown as Validator);
    return async ({ bytes = 9, zone = size } = {}) => {
      const options = { timeoutMs: 10_000, first: from, directory };
      const result = await submitWithFailover(
        validators.slice(0, zone),
        new Uint8Array(288),
        new Uint8Array(bytes),
        options,
      );
      return result.kind === "accepted" ? Number(result.seat) : Number.NaN;
    };
  });
}

test.each([
  [16, 16],
  [17, 4],
  [256, 4],
])("the gateways of %i sites use %i batch makers, each the nearest", async (size, makers) => {
  const used = await Promise.all(gatewaysOf(size).map((send) => send()));
  expect(new Set(used).size).toBe(makers);
  expect(used.map(regionOf)).toEqual(used.map((_, from) => regionOf(from)));
});

test("a residency zone has its own makers, and large files stay at their site", async () => {
  const gateways = gatewaysOf(50);
  const used = new Set(await Promise.all(gateways.map((send) => send({ zone: 8 }))));
  expect([...used].map((seat) => seat < 8)).toEqual([true, true, true, true]);
  expect(await Promise.all(gateways.map((send) => send({ bytes: 300_000 })))).toEqual([...gateways.keys()]);
});

test("a site gets no further maker by its seats' names, number or regions", () => {
  const sites = ["a", "a", "a", "a", "b", "c", "d", ...Array<string>(200).fill("late")];
  // Later seats are nearer, so the last maker is chosen.
  const seats = sites.map((site, n) => ({ seat: `${site}-${n}`, site, isRemote: true, roundTripMs: () => 300 - n }));
  const members = {
    powers: new Map(seats.map(({ seat }) => [seat, 1])),
    regionOf: new Map(seats.map(({ seat }) => [seat, seat])),
  };
  expect(preferredMaker(seats, { ...members, leaders: undefined }, undefined)).toMatchObject([{ site: "d" }]);
});

test("all gateways replace a lost maker by the same seat", async () => {
  const lost = await gatewaysOf(50)[0]!();
  const used = new Set(await Promise.all(gatewaysOf(50, new Map([[lost, "silent"]])).map((send) => send())));
  expect([used.size, used.has(lost)]).toEqual([4, false]);
});

test.each(["slow", "full"] as const)("when all other sites are %s, only four payments wait for them", async (fault) => {
  const faults = new Map(Array.from({ length: 49 }, (_, n) => [n, fault]));
  const send = gatewaysOf(50, faults)[49]!;
  for (let n = 0; n < 4; n++) {
    const sent = send();
    await vi.advanceTimersByTimeAsync(1_500);
    expect(await sent).toBe(49);
  }
  faults.clear();
  expect(await send()).toBe(49);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(await send()).not.toBe(49);
});

/** A small swarm with roles, as its validators describe it. `send` takes the newest block, and gives the accepting seat. */
function smallSwarm(primaryMs = 0, preferred = 2) {
  const config = { ...testConfig({ powers: [1, 2, 2, 2] }), preferred: [seatIndex(preferred)], drawn: 5 };
  const members = config.members.map(({ id, power, region }) => ({ seat: id, power, region, zones: [] }));
  const empty = { institutions: [], accounts: [], zones: [], expiryWindow: 0, duplicateWindow: 0 };
  const message = directoryMessage({ ...empty, chainId: config.chainId, members, faultPower: 2, leaders: config });
  const directory = readDirectory(create(GetDirectoryResponseSchema, message));
  const validators = members.map(({ seat }, n) => {
    async function submit() {
      if (n === preferred && primaryMs > 0) await new Promise((resolve) => setTimeout(resolve, primaryMs));
      return { outcome: Outcome.ACCEPTED, height: 0n };
    }
    return { seat, client: { submit } } as unknown as Validator;
  });
  async function send(epoch: number, at: number): Promise<number> {
    const position = { epoch: BigInt(epoch), view: BigInt(at) };
    const options = { timeoutMs: 10_000, first: 0, directory, position };
    const result = await submitWithFailover(validators, new Uint8Array(288), new Uint8Array(0), options);
    return members.findIndex(({ seat }) => result.kind === "accepted" && result.seat === seat);
  }
  return { config, send };
}

test("in a small swarm a message goes to the next leader, if the gateway knows that epoch's leaders", async () => {
  const { config, send } = smallSwarm();
  const views = Array.from({ length: 64 }, (_, n) => n + 1);
  const leaders = views.map((at) => electLeader(config, view(at + 1)));
  expect(new Set(leaders).size).toBe(4);
  expect(await Promise.all(views.map((at) => send(config.epoch, at)))).toEqual(leaders);
  expect(new Set(await Promise.all(views.map((at) => send(config.epoch + 1, at))))).toEqual(new Set([0]));
});

test.each([
  [9_000, 0],
  [1_400, 2],
])("a primary that holds submissions for %i ms delays one of them, and gets none for a minute", async (ms, winner) => {
  const { config, send } = smallSwarm(ms);
  expect(electLeader(config, view(4))).toBe(2);
  const sent = send(config.epoch, 3);
  await vi.advanceTimersByTimeAsync(1_500);
  expect(await sent).toBe(winner);
  await vi.advanceTimersByTimeAsync(59_000);
  expect(await send(config.epoch, 3)).toBe(0);
});

test("a directory from which no leader can be drawn stops no submission", async () => {
  const { config, send } = smallSwarm(0, 9);
  expect(await send(config.epoch, 3)).toBe(0);
});
