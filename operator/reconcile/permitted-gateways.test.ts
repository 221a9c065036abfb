import { expect, test } from "vitest";
import { type Announcement, controlsOf } from "../../protocol/ledger/state/institutions/controls.ts";
import { spec as schema } from "../api/spec/spec.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { readQuickstartDocument } from "../api/testing/quickstart.ts";
import { archiverHosts, withServedZones } from "../objects/archiver.ts";
import { withBankWarnings } from "./bank-warnings.ts";
import { permitGateways, withInstitutions } from "./permitted-gateways.ts";

const spec = schema.parse(Object(readQuickstartDocument()).spec);
const bic = "QSWADEFFXXX";
const url = "https://sanctions.example/";
const running = [{ bic, screening: { url } }];
const chain = (announced: Announcement[] = []) =>
  new Map([[bic, { controls: controlsOf({ controls: { screening: { urls: [url] } } }), announced }]]);
const without = withInstitutions(spec, []);

test("a bank keeps its entry while the chain does not permit the new one, and other banks' edits apply", () => {
  const other = { bic: "QSWNNL2AXXX", zone: "EU" };
  const { institutions, message } = permitGateways(withInstitutions(spec, [other]), running, chain());
  expect(institutions).toEqual([other, ...running]);
  expect(message).toContain(`{"kind":"set-controls","bic":"${bic}","controls":{"screening":null}}`);
});

test("an announced change permits nothing yet, and needs no second order", () => {
  const announced = chain([{ change: { screening: null }, dueAt: 0, by: "bank" }]);
  const { institutions, message } = permitGateways(without, running, announced);
  expect(institutions).toEqual(running);
  expect(message).toContain("An announced change permits them at 1970-01-01T00:00:00.000Z");
});

test("unknown controls permit no change of a controlled setting, but hold up nothing else", () => {
  expect(permitGateways(without, running, undefined).institutions).toEqual(running);
  expect(permitGateways(without, running, new Map([[bic, undefined]])).institutions).toEqual(running);
  const institutions = [{ bic, screening: { url, deadlineMs: 100 } }];
  for (const before of [running, undefined])
    expect(permitGateways(withInstitutions(spec, institutions), before, undefined)).toEqual({
      institutions,
      message: "",
      stopped: "",
      unpushed: "",
    });
});

test("a held edit stops no bank, and says which Secret must stay", () => {
  const controls = controlsOf({ controls: { screening: { urls: [url], secretNames: ["old"] } } });
  const former = [{ bic, screening: { url, secretName: "old" } }];
  const permitted = permitGateways(without, former, new Map([[bic, { controls, announced: [] }]]));
  expect(permitted).toMatchObject({ stopped: "", message: expect.stringContaining("Keep the Secret old,") });
});

test("a zone keeps its archiver while the removal of a later bank's zone is held", () => {
  const later = "QSWNNL2AXXX";
  const { spec: written } = Object(readQuickstartDocument());
  const regions = written.regions.map((region: object) => ({ ...region, zones: ["CH"] }));
  const edited = withInstitutions(
    { ...spec, regions, archive: schema.parse({ ...written, archive: { destination: { pvc: {} } } }).archive },
    [{ bic: later }],
  );
  const policies = new Map([[later, { controls: controlsOf({ controls: { zones: ["CH"] } }), announced: [] }]]);
  const { institutions } = permitGateways(edited, [{ bic: later, zone: "CH" }], policies);
  expect(archiverHosts(edited)).not.toContain("ch-zone");
  expect(archiverHosts(withServedZones(edited, institutions))).toContain("ch-zone");
});

test("a bank that cannot send, or has no access, shows in the gateways' condition and in no other", () => {
  const common = { status: "True", message: "", observedGeneration: 1, lastTransitionTime: "2027-01-01T00:00:00Z" };
  const ready = { ...common, type: "Ready", reason: "Ready" };
  const conditions = [ready, { ...common, type: "GatewaysAvailable", reason: "GatewaysServing" }];
  const status = { observedGeneration: 1, conditions } as ValidatorSwarmStatus;
  const tightened = permitGateways(without, [], chain());
  expect(tightened.message).toBe("");
  const first = withBankWarnings(status, { ...tightened, withoutAccess: [] }, status, 0);
  const message = expect.stringContaining(`${bic} cannot send.`);
  expect(first.conditions).toMatchObject([ready, { status: "False", reason: "BankCannotSend", message }]);
  expect(withBankWarnings(status, { ...tightened, withoutAccess: [] }, first, 60_000)).toEqual(first);
  const uncallable = withBankWarnings(status, { stopped: "", unpushed: "", withoutAccess: [bic] }, status, 0);
  expect(uncallable.conditions).toMatchObject([ready, { status: "True", reason: "BankWithoutAccess" }]);
});
