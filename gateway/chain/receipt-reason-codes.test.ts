/** Every reason code of the ledger, the validators and this gateway is in the one table. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { isRejection, receiptTable } from "../../protocol/ledger/state/receipt-codes.ts";
import { isReasonCode, REASONS } from "../iso20022/reason-codes.ts";
import { reasonOf } from "./receipt-reason-codes.ts";

const root = join(import.meta.dirname, "../..");

/** Returns the source of all that gives out codes: this gateway, the ledger's receipts, the validators' ingress. */
function sources(): string {
  const gateway = readdirSync(join(root, "gateway"), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts") && !/\.(test|bench)\.ts$|^testing|\/schema\//.test(name))
    .filter((name) => !/\/(reason-codes|built-in-releases)\.ts$/.test(name))
    .map((name) => join(root, "gateway", name));
  const others = [
    "protocol/ledger/state/receipt-codes.ts",
    "validator/driver/mempool/submission/validation.ts",
    "validator/driver/mempool/submission/handler.ts",
  ].map((path) => join(root, path));
  return [...gateway, ...others].map((path) => readFileSync(path, "utf8")).join("\n");
}

test("every ledger rejection has a reason in the table, which is reported to institutions", () => {
  for (const { code, name, reason, help } of receiptTable) {
    if (!isRejection(code)) continue;
    expect(isReasonCode(reason), `${name}: ${reason}`).toBe(true);
    expect(reasonOf(code)).toEqual({ code: reason, message: help });
  }
  expect(reasonOf(receiptTable.length).code).toBe("NARR");
});

test("every validator refusal code is in the table", () => {
  const codes = [...sources().matchAll(/(?:refuse\(|code: )"([A-Z]{2}[A-Z0-9]{2})"/g)].map(([, code]) => code ?? "");
  expect(codes).toContain("DS17");
  expect(codes.filter((code) => !isReasonCode(code))).toEqual([]);
});

test("every code in the table is used", () => {
  const text = sources();
  const unused = Object.keys(REASONS).filter(
    (code) => !text.includes(`"${code}"`) && !text.includes(`REASONS.${code}`),
  );
  expect(unused).toEqual([]);
});

test("the page on the gateway has the same table", () => {
  const page = readFileSync(join(root, "docs/integration/gateway.md"), "utf8");
  const rows = Object.entries(REASONS).map(([code, why]) => `| ${code} | ${why} |`);
  expect(page).toContain(`| code | why |\n|---|---|\n${rows.join("\n")}\n\n`);
});
