/**
 * Takes the plugin's flags, and prints as JSON who it is to the API server: its `userInfo`, and the server's refusals
 * of a watch and of a forwarded port, which name the user and the namespace.
 */
import { Command } from "commander";
import { noSignal, sendRequest } from "../../../cli/cluster/api-reads.ts";
import { probeForward } from "../../../cli/cluster/port-forward.ts";
import { openAccess } from "../../../cli/cluster/select-api-server.ts";
import { createCommandBuilder, finishClusterCommands } from "../../../cli/parsing/command-builder.ts";
import { pods } from "../../../operator/kube/kinds.ts";
import { isRecord, pathOf } from "../../../operator/kube/object-types-and-accessors.ts";

const command = new Command();
createCommandBuilder(command, { plugin: true, outputOf: () => undefined as never, end() {} }).onCluster(command);
finishClusterCommands(command);
const found = openAccess(command.parse().opts(), true);
if (found.kind === "none") throw new Error(found.reason);
const { cluster } = found;

const value = { apiVersion: "authentication.k8s.io/v1", kind: "SelfSubjectReview" };
const path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
const review = await sendRequest(cluster, { method: "POST", path, body: { type: "application/json", value } });
if (review.kind === "failed") throw new Error(review.failure.message);
const limits = { signal: noSignal, deadlineMs: 60_000, idleMs: 60_000 };
const watched = { method: "GET", path: pathOf(pods, cluster.namespace), query: { watch: true } } as const;
const watch = await cluster.api.stream({ ...watched, ...limits });
const forward = await probeForward(cluster, { pod: "none", port: 1 });
const { status } = review.body;
const refusals = [watch.kind === "failed" && watch.failure.message, forward?.message];
console.log(JSON.stringify({ userInfo: isRecord(status) && status["userInfo"], refusals }));
cluster.api.close();
