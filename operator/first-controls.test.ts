import { expect, test } from "vitest";
import { withEdits } from "./api/testing/invalid-specs.ts";
import { readQuickstartDocument } from "./api/testing/quickstart.ts";
import { readSample } from "./api/testing/samples.ts";
import { parseValidatorSwarm } from "./api/validator-swarm.ts";
import { firstControls, mergeFirstControls } from "./first-controls.ts";
import { diffGenesis } from "./genesis-document.ts";
import { foundAlone } from "./sites/found.ts";
import { cardInputOf, valid } from "./sites/testing/cards.ts";

function controlsOf(manifest: string) {
  const parsed = parseValidatorSwarm(manifest);
  if (parsed.kind !== "ok") throw new Error("the sample is not valid");
  return firstControls(parsed.swarm.spec, "QSWADEFFXXX");
}

const production = readSample("production");
const tenYears = "objectLock: { mode: Compliance, days: 3653 }";

test("a chain begins by demanding the locks that all of its stores have", () => {
  expect(controlsOf(production)).toMatchObject({
    lock: { mode: "Compliance", days: 3_653 },
    backupLock: { mode: "Compliance", days: 35 },
  });
  const weaker = controlsOf(production.replace(tenYears, "objectLock: { mode: Governance, days: 30 }"));
  expect(weaker?.lock).toEqual({ mode: "Governance", days: 30 });
  expect(controlsOf(production.replace(tenYears, ""))?.lock).toBeUndefined();
  expect(mergeFirstControls(weaker, controlsOf(production))).toEqual(controlsOf(production));
});

test("an archive on a volume needs no lock, and may trim its trails", () => {
  const { lock, backupLock, trailGigabytes } = controlsOf(readSample("quickstart")) ?? {};
  expect([lock, backupLock, trailGigabytes]).toEqual([undefined, undefined, 3]);
});

const bic = "QSWADEFFXXX";
const url = "https://sanctions.example/";
const inputWith = (edits = {}) => cardInputOf(JSON.stringify(withEdits(readQuickstartDocument(), edits)));

test("a chain begins with the spec's controls, and only those of spec.genesis have to stay", () => {
  const stated = { "spec.genesis.controls": { delaySeconds: 60 }, "spec.genesis.institutions.0.approveEntries": true };
  const input = inputWith({ ...stated, "spec.gateway.institutions": [{ bic, zone: "EU", screening: { url } }] });
  const { genesis, bytes } = valid(foundAlone({ ...input, time: 1 }));
  expect(genesis.institutions[0]?.controls).toMatchObject({
    delaySeconds: 60,
    approveEntries: true,
    zones: ["EU"],
    screening: { urls: [url] },
  });
  expect(diffGenesis(bytes, inputWith(stated).spec)).toEqual([]);
  const unapproved = inputWith({ ...stated, "spec.genesis.institutions.0.approveEntries": false });
  expect(diffGenesis(bytes, unapproved.spec)).toEqual([`institution ${bic}`]);
});

test("sites that serve one bank may have different addresses, but none can weaken another's controls", () => {
  const one = { screening: { urls: [url], instant: true }, approveEntries: true };
  const other = { ...one, screening: { urls: [`${url}b`], instant: true }, webhooks: [url] };
  const both = mergeFirstControls(one, other);
  expect(both).toEqual({ ...other, screening: { urls: [url, `${url}b`], instant: true } });
  for (const weaker of [
    { screening: null },
    { screening: { urls: [url] } },
    { approveEntries: false },
    { delaySeconds: 1 },
  ]) {
    expect(mergeFirstControls(one, { ...one, ...weaker })).toBe("conflict");
    expect(mergeFirstControls({ ...one, ...weaker }, one)).toBe("conflict");
  }
});
