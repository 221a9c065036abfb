/** The payments that banks send in every world. */
import { resendOf } from "./simulated-banks.ts";
import type { HostileWorld } from "./world.ts";

const inZone = ({ scenario }: HostileWorld) => ({
  zone: Number(scenario.zone.length > 0),
  private: "Erika Mustermann",
});

/** Submits one or two messages. Some cannot be paid, and some were submitted before at another member. */
export function submitLoad(world: HostileWorld, round: number): void {
  const { random } = world.swarm.world;
  if (random() < 0.2) return submitConflictingLoad(world, round);
  const at = Math.floor(random() * world.scenario.powers.length);
  const institution = Math.floor(random() * 4);
  const amount = random() < 0.1 ? 2_000_000_000 : 1 + Math.floor(random() * 1_000);
  const payments = 1 + Math.floor(random() * 4);
  // Members outside the zone refuse the zone's messages.
  const residency = random() < 0.5 ? inZone(world) : {};
  const message = { id: `m${round}`, institution, payments, amount, ...residency };
  world.submit(at, message);
  const again = random() < 0.5 ? message : resendOf(message, `r${round}`, random);
  if (random() < 0.3) world.submit(Math.floor(random() * world.scenario.powers.length), again);
  submitBundles(world, round);
}

/**
 * Submits a hostile bank's messages: different ones under one id, for several members at once. They may expire on their
 * way, or while the swarm is down.
 */
function submitConflictingLoad({ swarm, scenario, submit }: HostileWorld, round: number): void {
  const { random } = swarm.world;
  const life = 1 + Math.floor(3_000 * random());
  for (let amount = 1; amount <= 3; amount++)
    submit(Math.floor(random() * scenario.powers.length), { id: `vain${round}`, institution: 3, amount, life });
}

/** Submits one or two bundles with payments of any institutions. Some cannot be paid, and some are repeated. */
function submitBundles(world: HostileWorld, round: number): void {
  const { random } = world.swarm.world;
  const drawEntries = (from: number) =>
    Array.from({ length: 1 + Math.floor(random() * 6) }, () => {
      const number = Math.floor(random() * 8);
      const amount = number === 7 ? 2_000_000_000 : 1 + number;
      const residency = from % 2 === 0 ? inZone(world) : {};
      return { id: `s${from}.${number}`, institution: number % 4, amount, ...residency };
    });
  for (const from of [round, Math.max(0, round - 2 * Math.floor(random() * 3))])
    if (random() < 0.5) world.submitBundle(Math.floor(random() * world.scenario.powers.length), drawEntries(from));
}
