/** For tests that compare what several gateways tell Frankfurt. */
import { onTestFinished } from "vitest";
import { asSender, type Harness, serveGateway, statusesIn, until, writeKeyFiles } from "./harness.ts";
import { writeFile } from "./pacs008-fixtures.ts";

export const dayMs = 86_400_000;
export const dateIn = (days: number) => new Date(Date.now() + days * dayMs).toISOString().slice(0, 10);
export const fresh = (file: Parameters<typeof writeFile>[0] = {}) =>
  writeFile({ creationTime: new Date().toISOString(), ...file });

/** The HTTP status, and each payment's reason or status, or a recall's resolution. */
export async function said(asked: Promise<Response> | Response): Promise<string> {
  const response = await asked;
  const conclusion = /<Conf>(\w+)/.exec(await response.clone().text())?.[1];
  return [response.status, conclusion, await statusesIn(response)].filter(Boolean).join(" ");
}

/** Starts another gateway beside the harness's, which has never seen a file. */
async function startOther(it: Harness, more: object = {}, now?: () => number) {
  const institutions = await writeKeyFiles(it.folder);
  const settings = { listen: { port: 0 }, validators: it.swarm.validators, institutions, submitTimeoutMs: 2_000 };
  const { gateway, port, close } = await serveGateway(
    { ...settings, allowInsecureInstitutionHeader: true, ...more },
    now,
  );
  onTestFinished(close);
  await until(() => !gateway.notReady() && gateway.recent.height === it.swarm.height);
  const call = (path: string, body?: string) =>
    fetch(`http://127.0.0.1:${port}${path}`, {
      method: body ? "POST" : "GET",
      headers: { ...asSender, accept: "application/xml", "content-type": "application/xml" },
      ...(body && { body }),
    });
  return {
    gateway,
    base: `http://127.0.0.1:${port}`,
    get: (path: string) => call(path),
    post: (body: string) => call("/iso20022", body),
    withdraw: (body: string) => call("/iso20022/withdrawals", body),
    reports: async () => {
      await until(() => gateway.recent.height === it.swarm.height);
      const page = await fetch(`http://127.0.0.1:${port}/institutions/${asSender["x-institution"]}/reports`, {
        headers: asSender,
      });
      return ((await page.json()).entries as { xml: string }[]).map(({ xml }) => xml);
    },
  };
}

export const useOthers = (it: Harness) => ({
  startOther: (more?: object, now?: () => number) => startOther(it, more, now),
  /** Frankfurt's, in cents. */
  balance: () => Number(it.swarm.validator.services.accounts(0).accounts[0]!.balance),
});
