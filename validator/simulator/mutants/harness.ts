/** A swarm under audit: whole validators in virtual time, some seats played by a scenario, every message checked. */
import { decodeGossip, type Gossip } from "../../../protocol/codec/gossip.ts";
import type { NullifyReason, SeatIndex } from "../../../protocol/consensus/types.ts";
import { seatIndex } from "../../../protocol/consensus/types.ts";
import { createSwarm, type Swarm, type SwarmOptions } from "../../driver/testing/swarm.ts";
import { describeStatement } from "../../signing/signing-record.ts";
import { createSafetyMonitor, type SafetyMonitor } from "./safety-monitor.ts";
import { type Property, Violation } from "./violation.ts";

/** Changes one message on one link. Returns the bytes to deliver, or undefined to lose it. */
export type Interceptor = (
  from: SeatIndex,
  to: SeatIndex,
  message: Gossip,
  bytes: Uint8Array,
) => Uint8Array | undefined;

export interface Harness {
  readonly swarm: Swarm;
  readonly audit: SafetyMonitor;
  /** Seats whose drivers run the shipped code. */
  readonly correct: readonly number[];
  /** Sets the function that changes messages on their way. */
  intercept(next: Interceptor): void;
  /** Runs until the condition holds. Throws a `Violation` if a rule was broken or virtual time passed the limit. */
  until(condition: () => boolean, limitMs: number, property: Property, otherwise: string): Promise<void>;
  runFor(milliseconds: number): Promise<void>;
  /** Submits a message with two payments at a correct member. The result is set while the world runs on. */
  pay(id: string, at?: number): ReturnType<Swarm["submit"]>;
  /** Waits until every correct member has settled the first payment of each message. Throws after the limit. */
  settled(ids: readonly string[], limitMs: number, property: Property): Promise<void>;
}

export interface HarnessOptions extends SwarmOptions {
  /** Seats that the scenario plays itself. */
  readonly faulty?: readonly number[];
  /** Seats whose volume the scenario restores from an old copy. */
  readonly restored?: readonly number[];
}

export function createHarness(options: HarnessOptions): Harness {
  const swarm = createSwarm(options);
  const audit = createSafetyMonitor(swarm.genesisConfig);
  const seats = new Map(swarm.nodes.map(({ name }, seat) => [name, seatIndex(seat)]));
  const correct = swarm.nodes.map((_, seat) => seat).filter((seat) => !options.faulty?.includes(seat));
  let interceptor: Interceptor = (_from, _to, _message, bytes) => bytes;
  let newest: Uint8Array | undefined;

  swarm.network.tap((from, to, bytes) => {
    const [sender, receiver] = [seats.get(from), seats.get(to)];
    const decoded = decodeGossip(bytes);
    if (sender === undefined || receiver === undefined || decoded.kind !== "ok") return bytes;
    if (bytes !== newest) audit.onMessage(sender, correct.includes(sender), decoded.value);
    newest = bytes;
    return interceptor(sender, receiver, decoded.value, bytes);
  });

  const seen = swarm.nodes.map(() => 0);
  /**
   * First signature that a signing guard refused. It is reported at the end of a wait, through which the guard must
   * hold.
   */
  let refused: string | undefined;
  function check(): void {
    for (const [member, { events, failures, retired }] of swarm.nodes.entries()) {
      for (const event of events.slice(seen[member])) {
        if (event.kind === "block-final") audit.final(member, event.height, event.block);
        if (event.kind === "signing-refused") refused ??= `member ${member}: ${describeStatement(event.asked)}`;
      }
      if (retired !== "" && correct.includes(member) && !options.restored?.includes(member))
        throw new Violation("only old copies are retired", `member ${member}: ${retired}`);
      seen[member] = events.length;
      const failure = failures[0];
      // The core throws on contradictions that take more than F faulty power, and here there is at most F.
      if (failure instanceof Error && failure.message.includes("more than F power is faulty"))
        throw new Violation("agreement", `member ${member}: ${failure.message}`);
      if (failure !== undefined) throw failure;
    }
    const first = audit.violations[0];
    if (first) throw first;
    if (refused !== undefined) throw new Violation("the core asks for nothing forbidden", refused);
  }
  const broken = () => audit.violations.length > 0 || swarm.nodes.some(({ failures }) => failures.length > 0);

  const harness: Harness = {
    swarm,
    audit,
    correct,
    intercept(next) {
      interceptor = next;
    },
    async until(condition, limitMs, property, otherwise) {
      const reached = await swarm.world.until(() => broken() || condition(), limitMs);
      check();
      if (!reached) throw new Violation(property, `not in ${limitMs} ms: ${otherwise}`);
    },
    async runFor(milliseconds) {
      await swarm.world.until(broken, milliseconds);
      check();
    },
    pay(id, at = correct[0] ?? 0) {
      const message = swarm.message({ id, payments: 2 });
      const first = swarm.submit(at, message);
      // Clients retry while nothing is accepted.
      const tryAgain = (last: typeof first) =>
        swarm.world.schedule(500, () => {
          if (last.result?.kind === "accepted" || !swarm.nodes[at]?.driver) return;
          tryAgain(last.result ? swarm.submit(at, message) : last);
        });
      tryAgain(first);
      return first;
    },
    async settled(ids, limitMs, property) {
      const deadline = swarm.world.now() + limitMs;
      for (const member of correct) for (const id of ids) await awaitSettled(harness, member, id, deadline, property);
    },
  };
  return harness;
}

/** Polls the member until the message's first payment has settled. `deadline`: virtual time, ms. */
async function awaitSettled(harness: Harness, member: number, id: string, deadline: number, property: Property) {
  const { swarm } = harness;
  for (;;) {
    let state = "";
    const { services } = swarm.driver(member);
    void services.payment(0, { uetr: swarm.uetr(id, 0) }).then(({ kind }) => {
      state = kind;
    });
    await harness.until(() => state !== "", 10_000, property, `member ${member} answers`);
    if (state === "settled") return;
    if (swarm.world.now() > deadline) throw new Violation(property, `message ${id} is ${state} on member ${member}`);
    await harness.runFor(50);
  }
}

/** Returns whether a correct member has nullified a view for this reason. */
export const hasNullifiedFor = ({ swarm, correct }: Harness, reason: NullifyReason): boolean =>
  correct.some((member) =>
    swarm.nodes[member]?.events.some((event) => event.kind === "vote-cast" && event.reason === reason),
  );

/** Submits messages at the correct members in turn, with a gap after each, and returns their ids. */
export async function payInTurn(harness: Harness, count: number, gapMs: () => number): Promise<readonly string[]> {
  const ids = Array.from({ length: count }, (_, i) => `m${i}`);
  for (const [i, id] of ids.entries()) {
    harness.pay(id, harness.correct[i % harness.correct.length]);
    await harness.runFor(gapMs());
  }
  return ids;
}
