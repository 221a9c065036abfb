import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { bucketNamed } from "../../operator/api/spec/object-stores.ts";
import { readSample, readSites } from "../../operator/api/testing/samples.ts";
import { describeLayout } from "../../operator/plan/placement.ts";
import { found, foundAlone } from "../../operator/sites/found.ts";
import { cardInputOf, sampleCards, valid } from "../../operator/sites/testing/cards.ts";
import { readManifests } from "./read-manifest-files.ts";

const directory = join(import.meta.dirname, "../../manifests");
const files = readdirSync(directory).filter((name) => name.endsWith(".yaml"));
const scalers = "autoscaling.yaml";
const swarms = files.filter(
  (name) =>
    ![scalers, "webhooks.yaml", "production-values.yaml"].includes(name) && !name.startsWith("network-policies"),
);

const read = (sample: string) => cardInputOf(readSample(sample.replace(".yaml", "")));

test.each(swarms)("%s is admitted, has a layout and starts a chain", (file) => {
  expect(readManifests([join(directory, file)], "bank").invalid).toEqual([]);
  expect(foundAlone({ ...read(file), time: 1 })).toMatchObject({ kind: "ok" });
});

test.each(["consortium", "production"] as const)(
  "the sites of %s found a chain whose zones can spare a seat",
  (sample) => {
    const { terms, cards } = sampleCards(sample);
    const { members, faultModel } = valid(found(terms, cards, 1)).genesis;
    expect(describeLayout(members, faultModel)).toContain("any one region may be lost");
    expect(describeLayout(members, faultModel)).not.toContain("one of its seats");
  },
);

test.each(["consortium", "production"] as const)("the banks of %s share the capacity that its sites have", (sample) => {
  const { paymentsPerDay } = sampleCards(sample).terms;
  for (const manifest of readSites(sample).sites.values())
    expect(cardInputOf(manifest).spec.capacity.paymentsPerDay).toBe(paymentsPerDay);
});

test("every archiver of the production sample has a second destination in another region, a zone's in the zone", () => {
  for (const manifest of readSites("production").sites.values()) {
    const { spec } = cardInputOf(manifest);
    const archive = spec.archive!;
    for (const archiver of [archive, ...archive.zones]) {
      const first = bucketNamed(spec, archiver.destination.objectStore!);
      const second = bucketNamed(spec, archiver.second!.objectStore);
      const regions = [second.region, bucketNamed(spec, archiver.second!.keyStore).region];
      expect(second.objectLock).toEqual(first.objectLock);
      expect(regions).not.toContain(first.region);
      if (archiver !== archive) for (const region of regions) expect(region).toMatch(/^eu-/);
    }
  }
});

test.each(["production.yaml", "quickstart.yaml", "trial.yaml"])(
  "%s bundles single payments in every currency",
  (file) => {
    const { accounts, delegate } = read(file).spec.genesis;
    const bundled = new Set(delegate?.limits.map(({ currency }) => currency));
    expect(bundled).toEqual(new Set(accounts.map(({ currency }) => currency)));
  },
);

test("the production sample's delegate may sign all that an account may pay in a day", () => {
  const { accounts, delegate } = read("production.yaml").spec.genesis;
  for (const { currency, perDayLimit } of accounts)
    expect(delegate?.limits).toContainEqual(expect.objectContaining({ currency, day: perDayLimit }));
});

test("autoscalers stay within what their swarm allows", () => {
  const { name, spec } = read("production/frankfurt");
  const [gateways, seats] = parseAllDocuments(readFileSync(join(directory, scalers), "utf8")).map((each) =>
    each.toJS(),
  );
  expect(gateways.spec.scaleTargetRef).toEqual({ apiVersion: "apps/v1", kind: "Deployment", name: `${name}-gateway` });
  expect(seats.spec.scaleTargetRef).toMatchObject({ kind: "ValidatorSwarm", name });
  expect(spec.autoscaling).toMatchObject({ minSeats: seats.spec.minReplicas, maxSeats: seats.spec.maxReplicas });
});
