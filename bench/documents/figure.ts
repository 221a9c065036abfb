/** The figure `documents`: from a bank's pacs.008 to its final pacs.002 and the delivery, with mTLS. */
import { checkOut, resolveCommit, workingTree } from "../peers/build/checkout.ts";
import { type Context, measureScenarios } from "./measure.ts";

export async function measureDocuments(context: Context, cache: string): Promise<void> {
  const { peer, progress } = context;
  const builds = [{ name: "this build", root: workingTree }];
  if (peer !== undefined) builds.push({ name: peer, root: checkOut(resolveCommit(peer), cache, progress) });
  await measureScenarios(context, builds);
}
