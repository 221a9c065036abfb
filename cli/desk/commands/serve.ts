/** `swarm desk` */
import { waitForAbort } from "../../../operator/kube/clock.ts";
import { stopSignal } from "../../client/stop-signal.ts";
import { type ExitCode, exitCodes } from "../../output/exit-codes.ts";
import { type Output, writeJson } from "../../output/output.ts";
import type { Desk } from "../actions/perform.ts";
import type { Session } from "../actions/session.ts";
import { startDesk } from "../server.ts";

/** Runs until Ctrl-C. The terminal lists each order's id, by which it can be looked up if the page is lost. */
export async function serveDesk(desk: Desk, { name, roles }: Session, port: number, output: Output): Promise<ExitCode> {
  const page = await startDesk(desk, port, ({ kind, id }, outcome) =>
    output.error(`Order ${id} (${kind}): ${outcome?.state ?? "sending"}`),
  ).catch((error: NodeJS.ErrnoException) => error);
  if (page instanceof Error)
    return output.fail(exitCodes.usage, `Port ${port} cannot be used: ${page.code}. Choose another with --port.`);
  const stopped = waitForAbort(stopSignal());
  output.error(`The desk of ${desk.bic}, for ${name} (${roles.join(", ")}). Ctrl-C ends it.`);
  output.error("Whoever has this address can act in your name, so keep it to yourself:");
  if (output.json) writeJson(output, { url: page.url });
  else output.line(page.url);
  await stopped;
  await page.close();
  return exitCodes.ok;
}
