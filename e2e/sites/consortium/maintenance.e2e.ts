/** Four banks pay in all directions while their sites are maintained, and while one loses its control plane. */
import { expect } from "vitest";
import { connectValidator } from "../../../client/connect.ts";
import { messageIdHash } from "../../../protocol/codec/payment-message.ts";
import { whilePaying } from "../../../testkit/bank/all-directions.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import { scenario } from "../../../testkit/scenario.ts";
import type { Site } from "../../../testkit/sites.ts";
import { sized } from "../../../testkit/size.ts";
import { eventually } from "../../../testkit/wait.ts";
import { banksOf, govern, useConsortium } from "./consortium.ts";
import { awaitTurn, type Maintenance, maintain, monitorChain } from "./maintenance.ts";

const { found } = useConsortium();

/** What Frankfurt, Stockholm, New York and Singapore begin at the same moment. */
const rounds: readonly (readonly Maintenance[])[] = [
  ["drain", "drain", "drain", "drain"],
  ["blue-green", "drain", "scale up", "rolling"],
  ["drain", "blue-green", "scale down", "drain"],
  ["rolling", "rolling", "rolling", "rolling"],
  ["rolling", "drain", "blue-green", "drain"],
  ["drain", "rolling", "drain", "blue-green"],
  ["drain", "drain", "rolling", "rolling"],
  ["rolling", "rolling", "drain", "drain"],
  ["rolling", "drain", "rolling", "drain"],
  ["drain", "rolling", "drain", "rolling"],
];

for (const [round, kinds] of rounds.slice(0, sized({ usual: 2, long: 10 })).entries())
  scenario(`round ${round + 1}: ${kinds.join(", ")}`, async () => {
    const { founders, newYork } = await found();
    if (kinds.includes("scale down") && newYork.validators().length === 1) await maintain(newYork, "scale up");
    const stop = monitorChain(founders);
    await whilePaying(banksOf(founders), () =>
      Promise.all(founders.map((site, i) => maintain(site, kinds[i]!, round))),
    );
    const { away, gapMs, gapEnd } = stop();
    // Each site has 12 of 48, and F is 15.
    expect(away, "sites away at once").toBe(1);
    recordBound("sites/maintenance-gap", gapMs);
    return `longest gap ${gapMs} ms, until ${gapEnd}`;
  });

/** Reads the customers' details in a message of Frankfurt from a site's archive. */
async function readArchived({ name, cluster, tls }: Site, messageId: string): Promise<Uint8Array | undefined> {
  const port = cluster.addresses.other(`${name}-archive-main`, "rpc");
  using archive = connectValidator(`https://localhost:${port}`, { tls: () => tls });
  const request = await eventually(async () => {
    const { height, outcome } = await archive.settlement.getMessage({
      institution: 0,
      messageIdHash: messageIdHash(messageId),
    });
    return { height, messages: [outcome!.message] };
  });
  return (await archive.settlement.getPrivate(request)).contents[0];
}

scenario("one control plane is killed, and the others pay, repair a site's only seat, archive and govern", async () => {
  const { founders, frankfurt, stockholm, newYork, singapore } = await found();
  if (newYork.validators().length > 1) await maintain(newYork, "scale down");
  const runs = await whilePaying(banksOf(founders), async () => {
    await frankfurt.plane!.killApiServer();
    await expect(frankfurt.run("kubectl get pods")).rejects.toThrow("refused");
    const lost = newYork.validator(0).name;
    await newYork.run(`kubectl delete pvc,pod ${lost} --wait=false`);
    await awaitTurn((ms) =>
      newYork.waitForStatus(
        "another identity votes",
        ({ seats }) => seats.some(({ identity, voting }) => identity !== "" && identity !== lost && voting === "yes"),
        ms,
      ),
    );
  });

  // Details from the EU reach the creditor's archive, also those from while it had no seat, and no other outside the EU.
  const { files } = runs.find(({ from, to }) => from === frankfurt.ownBank && to === newYork.ownBank)!.payments;
  for (const { messageId } of files)
    await eventually(async () => expect((await readArchived(newYork, messageId))?.length).toBeGreaterThan(100));
  await expect(readArchived(singapore, files[0]!.messageId)).rejects.toThrow(/another zone/);

  const { bic } = stockholm.ownBank;
  const funded = (await stockholm.ownBank.balance()) / 100 + 5;
  singapore.save("fund.yaml", { kind: "fund", institution: bic, currency: "EUR", amount: "5.00", reference: "T2-1" });
  await govern("-f fund.yaml", singapore, newYork, stockholm);
  const tls = `stockholm/tls/${bic}`;
  const access = `--gateway ${stockholm.gateway(0).url} --ca ${tls}/ca.crt --cert ${tls}/tls.crt --key ${tls}/tls.key`;
  const shownBalance = async () => (await stockholm.run(`swarm balance ${bic} ${access}`)).replaceAll(",", "");
  await eventually(async () => expect(await shownBalance()).toContain(funded.toFixed(2)));

  await frankfurt.plane!.startApiServer();
  await awaitTurn((ms) =>
    frankfurt.waitForStatus("it is up to date", ({ epoch }) => epoch >= stockholm.status()!.epoch, ms),
  );
  for (const site of founders)
    await site.waitForStatus("its archive is current", ({ archive }) => archive?.state === "Current");
});
