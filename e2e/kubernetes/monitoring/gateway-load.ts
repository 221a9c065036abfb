/** Sends a bank's files one after the other, because the gateways' metrics need traffic. */
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { submitFile } from "../../../cli/client/gateway-client.ts";
import type { Devnet } from "../../../devnet/devnet.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";

const intervalMs = 500;

/** Each file has one payment that settles and one that is refused. The returned function stops sending. */
export function sendFiles(devnet: Devnet): () => Promise<void> {
  let stopped = false;
  const sending = (async () => {
    for (let n = 0; !stopped; n++) {
      const payments = [{ uetr: randomUUID() }, { uetr: randomUUID(), currency: "XTS" }];
      const file = writeFile({ messageId: `MONITORED-${n}`, payments });
      await submitFile(devnet.view.endpoints.gateway, "QSWADEFFXXX", Buffer.from(file));
      await delay(intervalMs);
    }
  })();
  return async () => {
    stopped = true;
    await sending;
  };
}
