import { expect, test } from "vitest";
import { askMajority } from "./institution-keys.ts";

const names = (key: string) => async () => new Map([["QSWADEFFXXX", key]]);
const fails = () => Promise.reject(new Error("down"));

test("one validator can neither name a bank's key nor hide it", async () => {
  expect([...(await askMajority([names("lie"), names("true"), names("true")])).values()]).toEqual(["true"]);
  expect((await askMajority([names("lie"), names("true"), fails])).size).toBe(0);
});
