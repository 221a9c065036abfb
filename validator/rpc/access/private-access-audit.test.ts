import { expect, test, vi } from "vitest";
import { accessIntervalMs } from "../../../protocol/audit/zone-holders.ts";
import {
  createArchiveReaderAudit,
  createPrivateAccessAudit,
  maxAddressRecords,
  maxArchiveReaders,
} from "./private-access-audit.ts";

const client = (subject: string, address: string) => ({ kind: "certificate", subject, address }) as const;

test("a client is recorded once per interval, and only for a zone", () => {
  const record = vi.fn();
  let now = 0;
  const audit = createPrivateAccessAudit(record, () => now);
  for (now of [0, accessIntervalMs - 1, accessIntervalMs])
    for (const zone of ["EU", ""]) audit(client("CN=a", "10.0.0.1"), zone, "read");
  const expected = ["CN=a", { act: "private-access", zone: "EU", access: "read", address: "10.0.0.1" }];
  expect(record.mock.calls).toEqual([expected, expected]);
});

test("a client with many addresses neither floods the trail nor hides another", () => {
  const record = vi.fn();
  const audit = createPrivateAccessAudit(record, () => 0);
  for (let i = 0; i < 2 * maxAddressRecords; i++) audit(client("CN=a", `fd00::${i}`), "EU", "read");
  audit(client("CN=b", "10.0.0.2"), "EU", "read");
  expect(record).toHaveBeenCalledTimes(maxAddressRecords + 2);
  expect(record.mock.lastCall).toMatchObject(["CN=b", { address: "*" }]);
});

test("an archiver that names ever new readers neither floods the trail nor hides those of another zone", () => {
  const record = vi.fn();
  const audit = createArchiveReaderAudit(record, () => 0);
  for (let i = 0; i < 4 * maxArchiveReaders; i++) audit("EU", [{ party: `CN=${i >> 1}`, address: "10.0.0.1" }]);
  expect(record).toHaveBeenCalledTimes(maxArchiveReaders + 1);
  expect(record.mock.lastCall).toMatchObject(["*", { zone: "EU", address: "*" }]);
  audit("CH", [{ party: "CN=b", address: "10.0.0.2" }]);
  expect(record.mock.lastCall).toMatchObject(["CN=b", { zone: "CH", access: "read", address: "10.0.0.2" }]);
});
