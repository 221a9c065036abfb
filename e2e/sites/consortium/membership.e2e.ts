/** Banks pay in all directions while a fifth joins them, and two are expelled. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { payEachOther, whilePaying } from "../../../testkit/bank/all-directions.ts";
import { lazy, scenario } from "../../../testkit/scenario.ts";
import { type Site, writeCard } from "../../../testkit/sites.ts";
import { waitUntilReconciled } from "../../../testkit/swarm/changes.ts";
import { findCondition } from "../../../testkit/swarm/status.ts";
import { banksOf, govern, useConsortium } from "./consortium.ts";
import { awaitTurn, maintain } from "./maintenance.ts";

const { directory, launchBank, found } = useConsortium();

/** All who remain must agree. */
async function expel(site: Site, remaining: readonly Site[]): Promise<void> {
  await govern(`expel ${site.name}`, remaining[0]!, ...remaining.slice(1));
  for (const { waitForStatus } of remaining)
    await awaitTurn((ms) =>
      waitForStatus(`${site.name} is gone`, ({ power }) => power?.total === 12 * remaining.length, ms),
    );
}

const admitToronto = lazy(async () => {
  const { founders, frankfurt, stockholm, newYork } = await found();
  const processes = () => founders.flatMap((site) => site.pods().map((pod) => `${pod.name} ${pod.pid()}`));
  const before = processes();
  const toronto = await launchBank(4, "embedded");
  await whilePaying(banksOf(founders), async () => {
    const card = readFileSync(join(directory, await writeCard(toronto)), "utf8");
    toronto.save("other.card", card.replace("localhost", "localghost"));
    await expect(govern("admit other.card", newYork)).rejects.toThrow(/altered|signature/);
    await govern(`admit toronto.card --account ${toronto.ownBank.bic}:EUR:100000000.00`, newYork, stockholm, frankfurt);
    await newYork.run("swarm site invite newyork > invitation.json");
    await toronto.run("swarm site join toronto invitation.json --yes");
    await awaitTurn((ms) => toronto.waitForStatus("it votes", ({ power }) => power?.available === 60, ms));
  });
  await awaitTurn((ms) => waitUntilReconciled(toronto, ms));
  await payEachOther(banksOf([...founders, toronto]));
  expect(processes()).toEqual(before);
  return toronto;
});
scenario("a fifth bank joins by one proposal, and no other process restarts", admitToronto);

const expelSingapore = lazy(async () => {
  const { frankfurt, stockholm, newYork, singapore } = await found();
  const remaining = [await admitToronto(), frankfurt, stockholm, newYork];
  await whilePaying(banksOf(remaining), async () => {
    await singapore.patchSpec({ hibernate: true });
    await awaitTurn((ms) =>
      newYork.waitForStatus(
        "singapore is absent",
        ({ sites = [] }) => sites.some(({ name, voting }) => name === "singapore" && voting === "no"),
        ms,
      ),
    );
    const blocked = findCondition(newYork.status()!, "EvictionAllowed");
    expect(blocked).toMatchObject({ status: "False", message: expect.stringContaining("singapore") });
    await expel(singapore, remaining);
    const turnOf = (site: Site) => Date.parse(site.status()!.turn!.nextAt);
    const [next] = remaining.toSorted((a, b) => turnOf(a) - turnOf(b));
    await maintain(next!, "drain");
  });
});
scenario("an absent site delays a drain, status names it, and its expulsion ends that", expelSingapore);

scenario("one of four is expelled while it runs, and its card is not accepted again", async () => {
  const { frankfurt, stockholm, newYork } = await found();
  const toronto = await admitToronto();
  await expelSingapore();
  const remaining = [stockholm, newYork, frankfurt];
  await whilePaying(banksOf(remaining), () => expel(toronto, remaining));
  await expect(govern("admit toronto.card", newYork)).rejects.toThrow(/used|expelled/);
});
