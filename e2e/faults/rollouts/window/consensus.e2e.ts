import { scenario } from "../../../../testkit/scenario.ts";
import { walkThroughWindow } from "./walk.ts";

scenario("a rollback restores the former release after every field of consensus and membership has changed", () =>
  walkThroughWindow((row) => row.class === "chain-governed" || row.field.startsWith("consensus.")),
);
