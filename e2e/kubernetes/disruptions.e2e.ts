/** The production swarm loses pods, nodes and volumes. */
import { isLong } from "../../testkit/size.ts";
import { testDrain, testNodeLoss, testOperatorDeletion, testScale, testVolumeLoss } from "./disruptions.ts";
import { useProduction } from "./production-scenarios.ts";

const { underLoad, underLoadHere } = useProduction();

underLoad("pod-delete: a validator's pod is deleted together with the operators", testOperatorDeletion);
underLoadHere("node-loss: a region's only node is lost and comes back", testNodeLoss);
if (isLong) underLoad("volume-loss: a validator's volume is lost", testVolumeLoss);
underLoad("drain: a node is drained; an eviction beyond the budget is refused", testDrain);
if (isLong) underLoad("scale: kubectl scale, one seat more and back", testScale);
