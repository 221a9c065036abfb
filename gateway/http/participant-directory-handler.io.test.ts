import { expect, test } from "vitest";
import { harness } from "../testing/harness.ts";

const it = harness();

test("a bank reads the participants and the parties reachable through each", async () => {
  const answer = await it.get("/institutions");
  expect(answer.status).toBe(200);
  expect(await answer.json()).toEqual({
    institutions: [
      ["QSWADEFFXXX", ["KLNBDE33XXX", "QSWFCHZZXXX", "USABA/011000015"]],
      ["QSWBUS33XXX", ["USABA/091000019"]],
      ["QSWCSGSGXXX", ["INFSC/QSWC0*"]],
      ["QSWDSESSXXX", ["QSWDSESS777"]],
    ].map(([bic, reachableParties]) => ({
      bic,
      currencies: ["EUR", "USD", "CHF"],
      suspended: false,
      reachableParties,
    })),
  });
});
