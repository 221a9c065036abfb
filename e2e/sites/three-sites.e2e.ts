/** Three banks, none of whose seats the chain can spare, undo proposals and revoke a key as the guides say. */
import { expect } from "vitest";
import { bankManifest, termsFor } from "../../devnet/sites/manifests.ts";
import { payEachOther } from "../../testkit/bank/all-directions.ts";
import { lazy, scenario } from "../../testkit/scenario.ts";
import { foundConsortium, type Site, useSites } from "../../testkit/sites.ts";
import { findCondition } from "../../testkit/swarm/status.ts";
import { eventually } from "../../testkit/wait.ts";

const { launch } = useSites();

const found = lazy(async () => {
  const sites = [await launch(bankManifest(0)), await launch(bankManifest(1)), await launch(bankManifest(2))] as const;
  const terms = { ...termsFor(sites.map(({ ownBank }) => ownBank.bic)), surviveSiteLoss: false };
  await expect(foundConsortium(sites, terms)).rejects.toThrow("neutral party's key");
  await foundConsortium(sites, { ...terms, requireNeutralKey: false });
  return sites;
});

const sign = async ({ name, ownerKey, run }: Site, command: string, subject: string) =>
  JSON.parse(await run(`swarm governance ${command} ${name} ${subject} --sign ${ownerKey} --json`));

async function decide(change: string, proposer: Site, approver: Site): Promise<void> {
  const { proposal } = await sign(proposer, "propose", change);
  await approver.waitForStatus(
    "it is listed",
    ({ governance }) => !!governance?.proposals?.some(({ id }) => id === proposal),
  );
  expect(await sign(approver, "approve", proposal)).toMatchObject({ outcome: "Granted" });
}

scenario("a wrong funding is withdrawn and cancelled, and the right one is booked once", async () => {
  const [first, second, third] = await found();
  const funding = { kind: "fund", institution: third.ownBank.bic, currency: "EUR", reference: "T2-1" };
  const relay = (site: Site) => site.run(`swarm governance relay ${site.name} ${site.name}.approval --json`);
  first.save("wrong.yaml", { ...funding, amount: "1000.00" });
  await first.run(`swarm governance propose ${first.name} -f wrong.yaml --export > wrong.json`);
  for (const { run, name, ownerKey } of [first, second, third])
    await run(`swarm governance approve -f wrong.json --sign ${ownerKey} > ${name}.approval`);
  const { proposal } = JSON.parse(await relay(first));
  expect(await sign(first, "withdraw-approval", proposal)).toMatchObject({ outcome: "Granted" });
  expect(JSON.parse(await relay(third))).toMatchObject({ outcome: "Recorded", message: "1 of 2 approvals" });
  await expect(relay(first)).rejects.toThrow("was withdrawn");
  await decide(`cancel ${proposal}`, first, second);
  await expect(relay(second)).rejects.toThrow("was cancelled");

  first.save("right.yaml", { ...funding, amount: "1.00" });
  await decide("-f right.yaml", first, second);
  await expect(sign(third, "propose", "-f right.yaml")).rejects.toThrow("T2-1 was booked before");
});

scenario("a seat above F gets new keys by the proposal that its operator shows", async () => {
  const sites = await found();
  const [first, second, third] = sites;
  const { name: stolen, seat } = third.validator(0);
  await third.run(`swarm replace ${seat}`);
  const change = await eventually(async () => {
    const { message = "" } = findCondition(third.status()!, "Reconciling") ?? {};
    expect(message).toContain("Propose: ");
    return JSON.parse(message.split("Propose: ")[1]!);
  }, 90_000);
  first.save("revocation.yaml", change);
  await decide("-f revocation.yaml", first, second);
  await third.waitForStatus("its successor votes", ({ seats }) =>
    seats.some(({ identity, voting }) => identity !== "" && identity !== stolen && voting === "yes"),
  );
  await payEachOther(sites.map(({ ownBank }) => ownBank));
});
