import { expect, test } from "vitest";
import { parseReference } from "./key-reference-parser.ts";

const module = "module-path=/usr/lib/device.so";
const pin = "pin-source=file:/run/secrets/pin";

test("a key file holds a seed, the name of a key on a token, or of one in AWS KMS", () => {
  expect(parseReference(`${"0B".repeat(32)}\n`)).toEqual({
    kind: "ok",
    reference: { kind: "seed", seed: Buffer.alloc(32, 11) },
  });
  expect(parseReference(`pkcs11:token=Bank%20One;object=pay%3B1;id=%01a%FF?${module}&${pin}\n`)).toEqual({
    kind: "ok",
    reference: {
      kind: "device",
      device: {
        kind: "pkcs11",
        module: "/usr/lib/device.so",
        labels: { token: "Bank One" },
        pinFile: "/run/secrets/pin",
      },
      key: { object: "pay;1", id: "0161ff" },
    },
  });
  const arn = "arn:aws:kms:eu-central-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab";
  expect(parseReference(arn)).toEqual({
    kind: "ok",
    reference: { kind: "device", device: { kind: "aws-kms", region: "eu-central-1" }, key: { object: arn } },
  });
});

test.each([
  ["a PIN for all to see", `pkcs11:token=a;object=b?${module}&pin-value=4711`, "pin-source"],
  ["no token", `pkcs11:object=b?${module}&${pin}`, "token=…"],
  ["no key", `pkcs11:token=a?${module}&${pin}`, "object=…"],
  ["no module", `pkcs11:token=a;object=b?${pin}`, "module-path=…"],
  ["no PIN", `pkcs11:token=a;object=b?${module}`, "pin-source=file:…"],
  ["another kind of object", `pkcs11:token=a;object=b;type=cert?${module}&${pin}`, "type=private"],
  ["an unknown attribute", `pkcs11:token=a;object=b;slot-id=1?${module}&${pin}`, "slot-id"],
  ["an attribute twice", `pkcs11:token=a;token=c;object=b?${module}&${pin}`, "token twice"],
  ["an escape that is none", `pkcs11:token=%zz;object=b?${module}&${pin}`, "token without a value"],
  ["an alias, which can come to mean another key", "arn:aws:kms:eu-central-1:111122223333:alias/pay", "no alias"],
  ["something else", "4711", "neither"],
])("%s is refused with a message that reveals no secret", (_, text, sentence) => {
  const read = parseReference(text);
  expect(read).toEqual({ kind: "invalid", reason: expect.stringContaining(sentence) });
  expect(JSON.stringify(read)).not.toContain("4711");
});
