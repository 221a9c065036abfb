import { scenario } from "../../../../testkit/scenario.ts";
import { walkThroughWindow } from "./walk.ts";

scenario("a rollback restores the former release after every field of the pods has changed", () =>
  walkThroughWindow((row) => row.class === "restart" && !row.field.startsWith("consensus.")),
);
