/** The desk's commands at a real gateway. The suite `docs` runs those of the guide on the devnet. */
import { expect, test, vi } from "vitest";
import { harness } from "../../../gateway/testing/harness.ts";
import { uetrAt, writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { createProgram } from "../../program.ts";

const [frankfurt, stockholm] = ["QSWADEFFXXX", "QSWDSESSXXX"];
const it = harness({ euro: { openingBalance: 100_000, queue: true } });

/** Runs `swarm bank` in this process. */
async function bank(bic: string, line: string, ...more: string[]) {
  await it.caughtUp();
  using out = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  using err = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const code = await createProgram().run(["bank", ...line.split(" "), ...more, "--as", bic, "--gateway", it.base]);
  const [printed, errors] = [out, err].map(({ mock }) => mock.calls.map(([text]) => text).join(""));
  return { code, out: printed!, err: errors! };
}

const succeeded = (text: string) => ({ code: 0, out: expect.stringContaining(text) });
const failed = (code: number, text: string) => ({ code, err: expect.stringContaining(text) });
const pay = (amount: string, more: string) =>
  bank(frankfurt, `pay ${stockholm} ${amount} EUR --debtor A&B --creditor <C> ${more}`);
const euros = async (bic = frankfurt) => (await (await it.get("/accounts", bic)).json()).accounts[0];

test("the id is printed before the order is sent, and repeating it as advised pays nothing more", async () => {
  const first = await pay("10.00", "--creditor-account SE4550000000058398257466 --debtor-account 4711");
  expect(first).toMatchObject(succeeded("Paid 10.00 EUR to QSWDSESSXXX."));
  const [, advice] = /repeat the command with (.*)/.exec(first.err)!;
  const again = await pay(
    "10.00",
    `--creditor-account SE4550000000058398257466 --debtor-account 4711 --json ${advice}`,
  );
  expect(JSON.parse(again.out)).toMatchObject({ state: "done", repeated: true, uetr: /UETR (.*)/.exec(first.out)![1] });
  const other = await pay("11.00", advice!);
  expect(other).toMatchObject({
    ...failed(7, "Do not enter it anew"),
    out: expect.stringContaining("Outcome unknown."),
  });
  expect((await euros()).balance).toBe("990.00");
  expect(await bank(stockholm, "payments 4711")).toMatchObject(succeeded("A&B 4711 → <C> SE4550000000058398257466"));
});

test("a long IBAN may be given as it is printed", async () => {
  const iban = "MT84 MALT 0110 0001 2345 MTLC AST0 01S";
  const line = `pay ${stockholm} 1 EUR --debtor A --creditor B --creditor-account`;
  expect(await bank(frankfurt, line, iban)).toMatchObject(succeeded("Paid 1 EUR"));
  expect(await bank(frankfurt, line, "7".repeat(35))).toMatchObject(failed(2, "at most 34"));
});

test("a rejection and a mistake have their own exit codes", async () => {
  const rejected = await pay("10.00", "--creditor-account SE4550000000058398257467");
  expect(rejected).toMatchObject({ code: 1, out: expect.stringContaining("AC0") });
  expect(await pay("1,000", "--id X")).toMatchObject(failed(2, "without commas"));
  expect(await bank(frankfurt, `pay ${stockholm} 1 EUR`)).toMatchObject(failed(2, "--interbank"));
  expect(await bank(frankfurt, `pay ${stockholm} 1 JPY --interbank`)).toMatchObject(failed(4, "no account in JPY"));
  expect(await bank(frankfurt, "cancel NOTHING")).toMatchObject(failed(4, "No payment that you have sent"));
  expect(await bank(frankfurt, "liquidity fund 1 EUR")).toMatchObject(failed(4, "no funder of EUR"));
  expect(await bank(frankfurt, "liquidity transfer 1 EUR --to nowhere")).toMatchObject({
    code: 1,
    out: expect.stringContaining("AC03"),
  });
});

test("waiting payments are listed, moved and cancelled", async () => {
  expect(await bank(frankfurt, `pay ${stockholm} 5000 EUR --interbank --priority high --id BIG`)).toMatchObject(
    succeeded("Not settled yet"),
  );
  for (const id of ["ONE", "TWO", "THREE"]) await pay("20.00", `--id ${id}`);
  await pay("3000.00", "--id LARGE --priority high");
  const order = async () =>
    JSON.parse((await bank(frankfurt, "queue eur --json")).out).payments.map(
      (one: { endToEndId: string }) => one.endToEndId,
    );
  expect(await bank(frankfurt, "move THREE --to front")).toMatchObject(succeeded("front of its priority"));
  expect(await bank(frankfurt, "move BIG --to end")).toMatchObject(succeeded("end of its priority"));
  expect(await order()).toEqual(["LARGE", "BIG", "THREE", "ONE", "TWO"]);
  expect((await bank(frankfurt, "queue EUR --limit 2")).out).toMatch(/ LARGE .*\n.* BIG .*\n5 wait in all/);
  expect(await bank(frankfurt, "move TWO --priority urgent --to front")).toMatchObject(
    succeeded("now urgent. It has settled."),
  );
  expect(await bank(frankfurt, "payments --status RJCT")).toMatchObject(succeeded("No payment found."));
  expect(await bank(frankfurt, "cancel TWO")).toMatchObject(failed(4, "has settled"));
  for (const id of ["ONE", "BIG", "LARGE"])
    expect(await bank(frankfurt, `cancel ${id} --id NO-${id}`)).toMatchObject(succeeded("is cancelled"));
  expect(await bank(frankfurt, "cancel BIG --id NO-BIG")).toMatchObject(succeeded("is cancelled"));
  expect([await order(), (await euros()).balance]).toEqual([[], "960.00"]);
});

test("a payment whose block is gone is not said never to have been made", async () => {
  await pay("10.00", "--reference OLD");
  await it.swarm.prune();
  await it.restart();
  expect(await bank(stockholm, "return OLD --reason AC04")).toMatchObject(failed(4, "It is not known whether"));
});

test("a return that waits can be cancelled", async () => {
  await pay("100.00", "--id PAID");
  await bank(stockholm, `pay ${frankfurt} 1100 EUR --interbank`);
  expect(await bank(stockholm, "return PAID --reason AC04 --id BACK")).toMatchObject(succeeded("Not settled yet"));
  expect(await bank(stockholm, "cancel BACK")).toMatchObject(succeeded("is cancelled"));
});

test.each(["--debtor A --creditor B", "--interbank"])(
  "a payment with %s is confirmed, recalled and returned",
  async (kind) => {
    await bank(frankfurt, `pay ${stockholm} 100.00 EUR ${kind} --reference INVOICE-7`);
    expect(await bank(stockholm, "confirm INVOICE-7")).toMatchObject(succeeded("was credited"));
    expect(await bank(stockholm, "answer INVOICE-7 refuse --reason CUST")).toMatchObject({ code: 1 });
    expect(await bank(stockholm, "return INVOICE-7 --reason MS02 --amount 30")).toMatchObject(succeeded("Returned 30"));
    expect(await bank(frankfurt, "recall INVOICE-7 --reason DUPL")).toMatchObject(succeeded("asked to return it"));
    expect(await bank(stockholm, "answer INVOICE-7 defer")).toMatchObject(succeeded("stays open"));
    expect((await bank(stockholm, "recalls")).out).toMatch(/open +from QSWADEFFXXX +DUPL +70.00 EUR/);
    expect(await bank(stockholm, "answer INVOICE-7 accept --id YES")).toMatchObject(succeeded("Returned 70.00 EUR"));
    expect(await bank(stockholm, "answer INVOICE-7 accept --id YES --amount 70.00")).toMatchObject(
      succeeded("sent before"),
    );
    expect(await bank(stockholm, "answer INVOICE-7 accept")).toMatchObject({ code: 1 });
    expect([(await euros()).balance, (await bank(frankfurt, "recalls")).out]).toEqual([
      "1000.00",
      "No recall is open.\n",
    ]);
  },
);

test("a reference that two payments have returns neither, and another bank's text cannot imitate a row", async () => {
  const endToEndId = "SAME&#10;open&#x202e;";
  await it.post(writeFile({ payments: [1, 2].map((at) => ({ uetr: uetrAt(at), endToEndId })) }));
  const refused = await bank(stockholm, "return --reason AC04", "SAME\nopen\u202e");
  expect(refused).toMatchObject(failed(4, "Several payments have"));
  expect(await bank(frankfurt, `recall ${uetrAt(1)} --reason FRAD`)).toMatchObject({ code: 0 });
  expect((await bank(stockholm, "recalls")).out).toContain("SAME open\ufffd");
  expect(await bank(stockholm, `answer ${uetrAt(1)} refuse --reason LEGL`)).toMatchObject(succeeded("is refused"));
});

test("reservations, floors and ceilings are set and removed", async () => {
  for (const _ of ["first", "again"])
    expect(await bank(frankfurt, "liquidity reserve EUR --urgent 300 --instant 200 --id R")).toMatchObject({ code: 0 });
  await bank(frankfurt, "liquidity watch EUR --floor -5 --ceiling 2000");
  await bank(frankfurt, "liquidity watch EUR --ceiling none");
  const { availableFor, floor, ceiling } = await euros();
  expect([availableFor.other, floor, ceiling]).toEqual(["500.00", "-5.00", undefined]);
});

test("money moves between own accounts, and a request goes to the only funder", async () => {
  const funder = "QSWBUS33XXX";
  await it.changePolicy({ kind: "open-account", account: { institution: frankfurt, currency: "EUR", name: "night" } });
  await it.changePolicy({ kind: "configure-account", institution: funder, currency: "EUR", funding: true });
  await expect.poll(async () => (await it.get("/institutions")).text()).toContain("funds");
  expect(await bank(frankfurt, "liquidity transfer 100 EUR --to night")).toMatchObject(succeeded("Moved 100 EUR"));
  await bank(frankfurt, "liquidity transfer 40 EUR --from night");
  expect(await bank(frankfurt, "liquidity fund 5 EUR --reference IN")).toMatchObject(succeeded("its funder"));
  await bank(frankfurt, "liquidity defund 7 EUR --reference OUT");
  expect((await (await it.get("/funding-requests", funder)).json()).requests).toMatchObject([
    { direction: "fund", amount: "5.00", reference: "IN" },
    { direction: "defund", amount: "7.00", reference: "OUT" },
  ]);
  expect(await euros()).toMatchObject({ balance: "940.00", available: "933.00" });
});
