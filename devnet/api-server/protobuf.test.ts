import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readProtobuf } from "./protobuf.ts";

/** Body of `kubectl create configmap quickstart-links …` in docs/internals/devnet-cluster.md, from kubectl 1.35. */
const configMap =
  "azhzAAoPCgJ2MRIJQ29uZmlnTWFwEmIKIAoQcXVpY2tzdGFydC1saW5rcxIAGgAiACoAMgA4AEIAEhMKDGFueS5ldS1ub3J0aBIDY3V0EikKD2V1LXdlc3QudXMtZWFzdBIWZGVsYXk9NDBtcyxyYXRlPTI1MDAwMBoAIgA=";
/** Body of `kubectl create secret generic keys --from-literal=key=ab`. */
const secret = "azhzAAoMCgJ2MRIGU2VjcmV0EiMKFAoEa2V5cxIAGgAiACoAMgA4AEIAEgkKA2tleRICYWIaABoAIgA=";

test("decodes the bodies that kubectl sends", () => {
  expect(readProtobuf(Buffer.from(configMap, "base64"))).toEqual({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "quickstart-links" },
    data: { "any.eu-north": "cut", "eu-west.us-east": "delay=40ms,rate=250000" },
  });
  expect(readProtobuf(Buffer.from(secret, "base64"))).toMatchObject({ kind: "Secret", data: { key: "YWI=" } });
});

test("returns undefined for any other body", async () => {
  const bytes = Buffer.from(configMap, "base64");
  await fc.assert(
    fc.property(fc.nat(bytes.length - 1), fc.nat(255), (at, byte) => {
      const broken = Buffer.from(bytes);
      broken[at] = byte;
      const object = readProtobuf(broken);
      expect(object === undefined || typeof object["kind"] === "string").toBe(true);
    }),
  );
  expect(readProtobuf(Buffer.from("k8s"))).toBeUndefined();
  expect(readProtobuf(new Uint8Array())).toBeUndefined();
});
