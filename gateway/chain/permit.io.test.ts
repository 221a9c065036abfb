/** A gateway whose settings an editor has chosen, against the controls that a real ledger keeps. */
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { afterAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { listenLocally } from "../../lib/testing/free-port.ts";
import type { SomeControls } from "../../protocol/ledger/state/institutions/controls.ts";
import { screeningRequest } from "../screening/schema.ts";
import { BANKS } from "../testing/directory-fixture.ts";
import { harness, statusesIn, until } from "../testing/harness.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { startPushing, startWebhookServer } from "../testing/webhook-server.ts";

const [payer, , other, payee] = BANKS;
const quick = { delaySeconds: 1 };
const it = harness({ permitsSettings: false, controls: { [payer]: quick, [payee]: quick } });

let asked = 0;
beforeEach(() => {
  asked = 0;
});
const service = createServer(async (request, response) => {
  const { subjects } = screeningRequest.parse(await json(request));
  asked += 1;
  response.end(JSON.stringify({ listVersion: "v1", results: subjects.map(({ id }) => ({ id, verdict: "clear" })) }));
});
const url = `http://127.0.0.1:${await listenLocally(service)}/`;
afterAll(() => service.close().closeAllConnections());

const serve = (settings: object) =>
  it.restart({
    institutions: BANKS.map((bic) => ({ bic, keyFile: join(it.folder, bic), ...(bic === payer && settings) })),
  });

/** Changes controls, lets their delay pass, and waits until the running gateway has them. */
async function setControls(bic: string, controls: SomeControls): Promise<void> {
  await it.swarm.govern({ kind: "set-controls", bic, controls });
  await it.swarm.pass(it.swarm.validator.peer.time + 1_000);
  await expect
    .poll(
      () => {
        it.gateway.refreshDirectory();
        const directory = it.gateway.directory();
        return directory?.institutions.get(directory.institution(bic)!)?.policy?.controls;
      },
      { timeout: 10_000 },
    )
    .toMatchObject(controls);
}

async function expectRefusal(response: Response, reason: string): Promise<void> {
  expect([response.status, await response.text()]).toEqual([503, expect.stringContaining(reason)]);
}

test.for<[string, SomeControls, object]>([
  ["demands screening", { screening: { urls: [url] } }, {}],
  ["does not list the screening service", {}, { screening: { url, onOutage: "Hold" } }],
  ["demands the screening of SCT Inst", { screening: { urls: [url], instant: true } }, { screening: { url } }],
  ["demands signed headers", { headerSigners: ["ab".repeat(32)] }, {}],
  ["demands the zone EU", { zones: ["EU"] }, {}],
])("if the chain %s, one bank's payments stop and go nowhere", async ([reason, controls, settings]) => {
  await setControls(payer, { ...quick, ...controls });
  await serve(settings);
  await expectRefusal(await it.post(writeFile()), reason);
  await it.get("/desk/holds");
  expect([asked, it.swarm.submissions]).toEqual([0, []]);
  const ready = await it.get("/readyz");
  expect([ready.status, it.warnings()]).toEqual([200, expect.stringContaining(`${payer} cannot send`)]);
  expect(await it.metrics()).toContain(`gateway_settings_not_permitted{bic="${payer}"`);
  const file = writeFile({ instructingAgent: other, payments: [{ uetr: uetrAt(2), debtorAgent: other }] });
  expect(await statusesIn(await it.post(file, { "x-institution": other }))).toBe("ACSC");
});

test("a running gateway closes when a bank tightens its zone, and opens when that is undone", async () => {
  await setControls(payer, { zones: ["EU"] });
  await expectRefusal(await it.get(`/institutions/${payer}/reports`), "demands the zone EU");
  expect((await it.get(`/institutions/${payer}/policy`)).status).toBe(200);
  await setControls(payer, { zones: ["EU", null] });
  expect(await statusesIn(await it.post(writeFile()))).toBe("ACSC");
});

test("a webhook is called only while the chain lists it, and then gets what it has missed", async () => {
  let calls = 0;
  const hook = await startWebhookServer(() => {
    calls += 1;
    return 200;
  });
  onTestFinished(hook.close);
  await it.restart({}, hook.url);
  await startPushing(it.base);
  expect(await statusesIn(await it.post(writeFile()))).toBe("ACSC");
  const feed = () => it.gateway.webhooks.statusOf(payee)?.feeds[0];
  await until(() => feed()?.state === "failing");
  expect([calls, feed()?.lastError?.reason]).toEqual([0, expect.stringContaining("does not list this webhook")]);
  await setControls(payee, { webhooks: [hook.url] });
  await until(() => calls === 1);
});
