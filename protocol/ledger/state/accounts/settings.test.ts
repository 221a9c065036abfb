import { expect, test } from "vitest";
import { AccountSchema, AccountStateSchema } from "../../../proto/validator/v1/validator_pb.js";
import { changeSettings, createAccounts } from "./accounts.ts";
import { flagSettings, mapAmounts, mapLimits, moneySettings } from "./settings.ts";

const plain = {
  institution: 0,
  currency: 978,
  balance: 0,
  day: 0,
  dayTotal: 0,
  dayDelegated: 0,
  ...mapAmounts(() => 0),
  ...mapLimits(() => Number.POSITIVE_INFINITY),
};

test.each([...moneySettings.map((name) => [name, 7] as const), ...flagSettings.map((name) => [name, true] as const)])(
  "%s has a place of its own in an account's leaf",
  (name, value) => {
    const accounts = createAccounts([plain]);
    changeSettings(accounts.columns, 0, { [name]: value });
    accounts.root();
    expect(accounts.committed(0)).toEqual({ ...plain, [name]: value });
  },
);

test("validators' answers have a field for every setting", () => {
  expect(Object.keys(AccountStateSchema.field)).toEqual(expect.arrayContaining([...moneySettings]));
  expect(Object.keys(AccountSchema.field)).toEqual(expect.arrayContaining([...flagSettings]));
});
