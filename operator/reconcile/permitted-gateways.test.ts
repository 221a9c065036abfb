import { expect, test } from "vitest";
import { type Announcement, controlsOf } from "../../protocol/ledger/state/institutions/controls.ts";
import { spec as schema } from "../api/spec/spec.ts";
import { readQuickstartDocument } from "../api/testing/quickstart.ts";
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
    });
});
