/**
 * The controller of extensions, such as exports. Those of one swarm share an id in the operator's queue, because they
 * compete for its places. It is not the swarm's own id, so neither can delay the other. They have no finalizer: the
 * garbage collector removes what they own, and no deletion waits for the operator.
 */
import type { ExtensionSpec, ExtensionStatus } from "../api/extension.ts";
import { createExpectations } from "../apply/pending-write-expectations.ts";
import type { Finding } from "../apply/status-writer.ts";
import type { Clock } from "../kube/clock.ts";
import type { Run } from "../kube/controller-runtime.ts";
import { extensionKinds } from "../kube/kinds.ts";
import type { ObjectId, StoredObject } from "../kube/object-types-and-accessors.ts";
import type { RunResult } from "../kube/work-queue.ts";
import { namedSwarmOf } from "../objects/names.ts";
import type { Platform } from "../objects/platform-interface.ts";
import { pollMs } from "../observe/pod-monitor.ts";
import type { WarningLookup } from "../observe/warning-events.ts";
import { assignPlaces, incumbentsOf } from "./admission.ts";
import type { ExtensionType } from "./extension-type.ts";
import { type ExtensionContext, reconcileExtension, writeStatus } from "./reconcile.ts";
import { viewSwarm } from "./swarm-view.ts";
import { extensionTypes } from "./types.ts";

const suffix = "/extensions";
/** A flood of objects beyond the limit gets its statuses in turns, and leaves the queue to others meanwhile. */
const maxStatusWritesPerKind = 16;
/** Requeue delay while the caches lack the controller's own writes, ms. Watch events normally come earlier. */
const staleCacheRequeueMs = 1_000;

export interface ExtensionController {
  /** Ids to queue after a change of an extension. */
  readonly idsOf: (object: StoredObject) => readonly ObjectId[];
  /** Ids to queue after a change of a swarm or of its objects; none for a swarm without extensions. */
  readonly idsOfSwarm: (swarm: ObjectId) => readonly ObjectId[];
  readonly isOwn: (id: ObjectId) => boolean;
  readonly reconcile: (run: Run) => Promise<RunResult>;
}

interface ExtensionControllerOptions {
  readonly platform: Platform;
  readonly clock: Clock;
  readonly warningOf?: WarningLookup;
  /** Receives an error that ended a reconcile. */
  readonly onProblem?: (id: ObjectId, problem: Finding) => void;
}

export function createExtensionController({
  platform,
  clock,
  warningOf,
  onProblem = () => {},
}: ExtensionControllerOptions): ExtensionController {
  /** Swarms that an extension names. */
  const extended = new Set<ObjectId>();
  let writes = createExpectations();
  /** Writer of the current leadership term. */
  let writer: Run["writer"] | undefined;

  async function reconcile(run: Run): Promise<RunResult> {
    // Each term starts with fresh lists, which may never show an earlier write.
    if (run.writer !== writer) writes = createExpectations();
    writer = run.writer;
    const id = run.id.slice(0, -suffix.length);
    if (extensionKinds.every((kind) => run.objects.childrenOf(kind, id).length === 0)) {
      extended.delete(id);
      writes.forget(id);
      return { kind: "done" };
    }
    if (!writes.areSatisfied(id, run.objects)) return { kind: "again", afterMs: staleCacheRequeueMs };
    const context = { run, writes, platform, warningOf, swarm: viewSwarm(run, id), now: clock.wall() };
    for (const type of extensionTypes) await reconcileKind(context, type, id);
    return { kind: "again", afterMs: pollMs };
  }

  return {
    idsOf(object) {
      extended.add(namedSwarmOf(object));
      return [`${namedSwarmOf(object)}${suffix}`];
    },
    idsOfSwarm: (swarm) => (extended.has(swarm) ? [`${swarm}${suffix}`] : []),
    isOwn: (id) => id.split("/").length === 3,
    reconcile: (run) =>
      reconcile(run).catch((error: unknown) => {
        onProblem(run.id, {
          reason: "InternalError",
          message: (error instanceof Error && error.stack) || String(error),
        });
        return { kind: "retry", atLeastMs: pollMs };
      }),
  };
}

async function reconcileKind<Spec extends ExtensionSpec, Status extends ExtensionStatus>(
  context: ExtensionContext,
  type: ExtensionType<Spec, Status>,
  swarm: ObjectId,
): Promise<void> {
  const { objects } = context.run;
  const live = objects.childrenOf(type.kind, swarm).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  let written = 0;
  for (const seating of assignPlaces(live, incumbentsOf(objects, swarm), type)) {
    const outcome = await reconcileExtension(context, type, seating);
    if (outcome && (await writeStatus(context, type.kind, seating.object, outcome))) written++;
    if (written >= maxStatusWritesPerKind) return;
  }
}
