/**
 * Lets about twelve days pass in a healed world, whose Byzantine members go on. At each step a member restarts, and a bank
 * resends what it has paid and asks about it.
 */
import { dateAt, isRemembered } from "../../protocol/ledger/executed-keys/duplicate-window.ts";
import { receiptOf } from "../../protocol/ledger/payments/receipt-codes.ts";
import type { MessageOptions } from "../driver/testing/payment-messages.ts";
import { trueTime } from "../driver/testing/swarm.ts";
import { checkAgreement } from "./checkers/agreement.ts";
import { checkPaidOnce } from "./checkers/paid-once.ts";
import type { Violation } from "./run-history-types.ts";
import { eraDepth } from "./short-eras.ts";
import type { HostileWorld } from "./world.ts";

/** Returns the payments under a new message id, with their UETRs, their second references, or both. */
export function resendOf(first: MessageOptions, id: string, random: () => number): MessageOptions {
  const draw = random();
  return { ...first, id, uetrsOf: draw < 2 / 3 ? first.id : id, referencesOf: draw > 1 / 3 ? first.id : id };
}

type Paid = MessageOptions & { readonly valueDate: number };

/** `boundMs`: virtual time that each step may take. */
export async function passDays(world: HostileWorld, boundMs: number): Promise<Violation | undefined> {
  const { swarm, correct } = world;
  const { random } = swarm.world;
  const members = correct.filter((node) => node !== world.newcomer);
  const drawMember = () => members[Math.floor(random() * members.length)] ?? 0;
  const violation = (rule: string, detail: string) => world.violation() ?? { rule, detail, at: swarm.world.now() };
  const paid: Paid[] = [];
  for (let step = 0; step < 5; step++) {
    if (step > 0) {
      const restarted = drawMember();
      world.crash(restarted);
      swarm.world.suspend(Math.floor((step * 24 + 24 * random()) * 3_600_000));
      await world.start(restarted);
    }
    const now = trueTime(swarm.world);
    const timeAt = (node: number) => swarm.nodes[node]?.driver?.services.horizon().time ?? 0;
    if (!(await world.until(() => correct.every((node) => timeAt(node) > now - 3_600_000), boundMs)))
      return violation("liveness", "block time does not follow the clocks");
    const node = drawMember();
    for (const asked of correct) {
      const lost = await findLost(world, asked, paid);
      if (lost) return violation("true answer", `${asked} denies ${lost.id}, whose date it claims to remember`);
    }
    const resends = (way: string) => paid.map((first) => resendOf(first, `${first.id} ${way} ${step}`, random));
    // These have expired, and some of the others are for more than the bank has.
    const late = resends("late").map((entry) => ({ ...entry, life: -7_200_000 }));
    const unfunded = resends("again").map((each) => ({ ...each, amount: random() < 0.5 ? 1 : 2_000_000_000 }));
    if (step > 0) world.submitBundle(node, [...late, ...resends("bundled")]);
    const fresh = { id: `day${step}`, valueDate: dateAt(now) };
    const codes = await submitUntilDecided(world, node, [fresh, ...unfunded], boundMs);
    if (codes?.[0] !== 0) return violation("liveness", `the payments of ${fresh.valueDate} end as ${codes}`);
    world.log(`on ${fresh.valueDate} resends end as [${codes.slice(1).map((code) => receiptOf(code ?? -1)?.name)}]`);
    paid.push(fresh);
    // The first payments can be forgotten only if their era ends early enough.
    const era = () => Math.floor(swarm.status(node).executedHeight / 2 ** eraDepth);
    const current = era();
    if (step === 1) await world.until(() => world.isUp(node) && era() > current, boundMs);
  }
  return world.violation() ?? checkAgreement(world.history())[0] ?? checkPaidOnce(world.history())[0];
}

/** Returns a payment that the member finds by only one of its keys or by none, although its horizon covers it. */
async function findLost({ swarm }: HostileWorld, node: number, paid: readonly Paid[]): Promise<Paid | undefined> {
  const { paidAt, horizon } = swarm.driver(node).services;
  for (const each of paid) {
    const uses = await paidAt(0, [{ uetr: swarm.uetr(each.id, 0) }, { reference: swarm.reference(each.id, 0) }]);
    if (uses.some(({ height }) => height === 0) && isRemembered(each.valueDate, horizon().forgottenUntil)) return each;
  }
  return undefined;
}

/** Retries like a client. Returns the code of each message's first payment; undefined if time runs out. */
async function submitUntilDecided(
  world: HostileWorld,
  node: number,
  messages: readonly MessageOptions[],
  boundMs: number,
) {
  const { facts } = world.recorder;
  const decided = new Map<string | undefined, number | undefined>();
  let read = facts.length;
  for (let waited = 0; waited < boundMs && !world.violation(); waited += 1_000) {
    const hashes = messages.map((message) => world.submit(node, message));
    const areDecided = () => {
      for (const fact of facts.slice(read))
        if (fact.kind === "settled") for (const { hash, codes } of fact.messages) decided.set(hash, codes[0]);
      read = facts.length;
      return hashes.every((hash) => decided.has(hash));
    };
    if (await world.until(areDecided, 1_000)) return hashes.map((hash) => decided.get(hash));
  }
  return undefined;
}
