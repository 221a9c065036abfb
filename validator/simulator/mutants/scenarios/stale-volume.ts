/**
 * A member's volume is restored from a copy that is some blocks old. It does not know what its keys have signed since,
 * so they must sign nothing more.
 */
import { createHarness } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

export const staleVolume: Scenario = {
  name: "stale-volume",
  async run(seed) {
    const restored = 1 + (seed % 3);
    const harness = createHarness({ seed, restored: [restored], parameters: { idleInterval: 50 } });
    const { swarm } = harness;
    const { random } = swarm.world;
    const node = swarm.nodes[restored];
    if (!node) throw new Error(`no node ${restored}`);
    await swarm.startAll();
    await harness.runFor(500 + 500 * random());
    const copy = node.disk.copy();
    await harness.runFor(200 + 1_000 * random());
    // Either this member loses power, or all do.
    const down = random() < 0.5 ? [restored] : [...swarm.nodes.keys()];
    for (const each of down) swarm.crash(each);
    copy.crash(random);
    node.disk = copy;
    const votes = () => node.events.filter(({ kind }) => kind === "vote-cast").length;
    const before = votes();
    for (const each of down) await swarm.start(each);
    await harness.runFor(3_000);
    if (votes() > before) throw new Violation("an old copy signs nothing", `member ${restored} has voted again`);
    await harness.until(() => node.retired !== "", 10_000, "an old copy signs nothing", "it is detected");
    harness.pay("after", 0);
    await harness.until(() => swarm.settled(0) > 0, 20_000, "liveness", "the others go on");
  },
};
