/** The funder's commands of docs/integration/liquidity.md, at a real gateway. */
import { expect, test } from "vitest";
import { BANKS } from "../../gateway/testing/directory-fixture.ts";
import { writeFundingRequest } from "../../gateway/testing/follow-up-documents.ts";
import { harness } from "../../gateway/testing/harness.ts";
import { createHome } from "../testing/run-cli-process.ts";

const [bank, funder] = BANKS;
const it = harness({ euro: { funding: true } });

test("a funder lists requests, confirms one and refuses another", async () => {
  using home = createHome();
  const run = (...args: string[]) => home.run(["bank", "funding", ...args, "--gateway", it.base, "--as", funder]);
  await it.post(writeFundingRequest("fund", funder, { amount: "5000.00", reference: "T2-1" }));
  await it.post(writeFundingRequest("defund", funder, { amount: "7.00", reference: "T2-2" }));
  const { out, err } = await run("list");
  expect(out, err).toMatch(new RegExp(`${bank} +fund +5,000.00 EUR +T2-1.*\n.*${bank} +defund +7.00 EUR +T2-2`));
  const [first = "", second = ""] = out.match(/\b[0-9a-f]{32}\b/g)!;
  expect((await run("confirm", first)).out).toContain("and booked.");
  expect((await run("refuse", second)).out).toContain("Refused by");
  expect((await run("confirm", second)).err).toContain("nothing was booked: The funder refused the request");
});
