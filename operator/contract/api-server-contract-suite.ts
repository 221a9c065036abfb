/**
 * Behaviour that every server must share, so that the operator, the command line and kubectl work in all of them. The
 * tests assume only the Kubernetes API, and await background work by a watch with a deadline.
 */
import { afterAll, beforeAll, describe } from "vitest";
import { type ContractServer, createSession, type Session } from "./api-server-fixture.ts";
import { testDeletion } from "./deletion.ts";
import { testListAndWatch } from "./list-watch.ts";
import { testObjects } from "./object-crud-cases.ts";
import { testServerSideApply } from "./server-side-apply.ts";
import { testSwarms } from "./swarm-crd-cases.ts";

export function describeContract(name: string, open: () => Promise<ContractServer>): void {
  describe(name, () => {
    let session: Session | undefined;
    beforeAll(async () => {
      session = createSession(await open());
    });
    afterAll(() => session?.server.close());
    const current = () => session!;
    describe("objects", () => testObjects(current));
    describe("server-side apply", () => testServerSideApply(current));
    describe("deletion", () => testDeletion(current));
    describe("lists and watches", () => testListAndWatch(current));
    describe("swarms", () => testSwarms(current));
  });
}
