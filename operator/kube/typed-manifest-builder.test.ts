/** `tsc` checks the expected errors in this file. */
import { expect, test } from "vitest";
import { buildManifest } from "./typed-manifest-builder.ts";

test("a manifest gets its type fields, and compiles only with the fields of its kind", () => {
  const metadata = { name: "a" };
  const spec = { containers: [{ name: "a", readinessProbe: { periodSeconds: 1 } }] };
  expect(buildManifest("Pod", { metadata, spec })).toEqual({ apiVersion: "v1", kind: "Pod", metadata, spec });

  // @ts-expect-error: misspelt in a literal
  buildManifest("Pod", { metadata, spec: { containers: [{ name: "a", readynessProbe: {} }] } });
  // @ts-expect-error: misspelt in a conditional spread
  buildManifest("Pod", { metadata, spec: { ...spec, ...(metadata.name ? { hostName: "a" } : {}) } });
  const buildProbe = () => ({ periodSeconds: 1, timeoutSecs: 2 });
  // @ts-expect-error: misspelt in a helper
  buildManifest("Pod", { metadata, spec: { containers: [{ name: "a", readinessProbe: buildProbe() }] } });
  // @ts-expect-error: a value of the wrong type
  buildManifest("Pod", { metadata, spec: { ...spec, hostname: 1 } });
});
