/**
 * Smoke runs of programs that normally take minutes or need other options. Each does real work and fails when the
 * program is broken. documented-commands.test.ts compares the documented options with these.
 */
export const smokeCommands: Readonly<Record<string, string>> = {
  image: "npm run image",
  generate: "npm run generate",
  format: "npm run format",
  coverage: `
npx vitest run --coverage lib/async --coverage.include='lib/async/*.ts'
grep -q '^LH:[1-9]' .cache/coverage/lcov.info`,
  simulate: `
npm run simulate -- --seeds 1 --from 5000 --workers 1 --strategy twins --strategy equivocating-leader --members 7
npm run simulate -- --large --seed 4
npm run simulate -- --minutes 0.01
npm run simulate -- --seed 42 --everything --with theft,restore --without all`,
  explore: "npm run explore -- --scenario repair --max-states 500 --walks 1",
  bench: `
npm run bench -- --figure documents --scenario post,grpc --window 20 --runs 1 --seconds 0.2 --warmup 0 \\
  --json out.json --write docs/internals/benchmarks.md --profile .bench/profiles
npm run bench -- --figure operator --swarms 2 --runs 1 --seconds 1
npm run bench -- --figure hub --shards 3 --runs 1
npm run bench -- --bounds components/shortened-poll
npm run bench -- --help
ls out.json .bench/profiles/*.cpuprofile`,
  "bench of the ledger": `
npm run bench -- --figure singles --window 2000 --runs 1 --seconds 1 --warmup 0
npm run bench -- --figure wan --honest --runs 1 --seconds 1 --warmup 0
npm run bench -- --figure roles --runs 1 --seconds 1 --warmup 0`,
  "bench of shards": "npm run bench -- --figure shards --counts 2 --runs 1 --seconds 1 --warmup 0",
  "a devnet with shards": "npm start -- --shards 2 --once",
  "bench of an old chain":
    "npm run bench -- --figure age --age 1m --rate 10 --runs 1 --seconds 1 --warmup 0 --soak 0.02",
};

/** Commands for the swarm of `npm start`, after README.md's. */
export const quickstartCommands = `
npx swarm --version
npx swarm bank check --today manifests/samples/pacs.008.001.02.xml
npx swarm submit --today manifests/samples/camt.056.xml
npx swarm submit --today manifests/samples/pacs.004.xml
npx swarm bank payments FIRST-PAYMENT --as QSWADEFFXXX | grep "return"
npx swarm status quickstart | grep "tolerates 1 of 4 validators"
npx swarm scale quickstart --replicas 7 --wait
npx swarm explain quickstart
npx swarm chain verify quickstart
npx swarm proof anchor create anchor.json
npx swarm proof anchor update anchor.json
npx swarm proof refresh proof.bin --anchor anchor.json
# The chain does not know the trails of validators yet that joined a moment ago.
until npx swarm audit verify; do sleep 1; done
npx swarm audit show --view 5
npx swarm completion bash | bash -n
npx kubectl-swarm logs quickstart-eu-west-0 --tail 1 --kubeconfig .swarm/kubeconfig
npx kubectl_complete-swarm status --kubeconfig .swarm/kubeconfig "" | grep quickstart
npx swarm scale quickstart --replicas 4 --wait
npx swarm apply -f manifests/quickstart.yaml
npx swarm delete quickstart --wait`;

/**
 * Commands of the documentation that this suite does not run, each with the suite that does, or the reason why none
 * does.
 */
export const coveredElsewhere: Readonly<Record<string, string>> = {
  "kubectl apply --server-side": "e2e/kubernetes/api/swarm-lifecycle-scenarios.ts",
  "npm run bench --peer": "a comparison benchmark that needs Go; run manually",
  "npm run chaos": "e2e/faults/chaos.e2e.ts",
  "npm run verify": "it runs this suite",
  "npm run verify --again": "tools/verify/main.slow.test.ts",
  "npm run verify --dry-run": "tools/verify/main.slow.test.ts",
  "npm run verify -f --cause": "tools/verify/main.slow.test.ts",
  "npm run verify --gate": ".ci/run",
  "npm run verify --long": "tools/verify/main.slow.test.ts",
  "npm run verify -f -t": "tools/verify/main.slow.test.ts",
  "npm run verify -t": "tools/verify/main.slow.test.ts",
  "npm start --banks": "e2e/sites/banks/banks.e2e.ts",
  "npm start --file": "testkit/docs/devnet-process.ts",
  "npm start --port-base": "testkit/docs/devnet-process.ts",
  "npx node archive/checkpoint/main.ts --config": "archive/checkpoint/main.slow.test.ts",
  "npx node e2e/kubernetes/cluster/main.ts": "e2e/kubernetes/kubernetes.e2e.ts starts the same cluster",
  "npx node validator/main.ts --config": "every devnet",
  "swarm audit incident": "cli/audit/verify-trail-anchors.slow.test.ts",
  "swarm audit incident --html": "cli/audit/verify-trail-anchors.slow.test.ts",
  "swarm audit keys": "cli/audit/signed-days.slow.test.ts",
  "swarm audit residency": "cli/audit/verify-trail-anchors.slow.test.ts",
  "swarm audit residency --zone": "cli/audit/verify-trail-anchors.slow.test.ts",
  "swarm audit sign": "cli/audit/signed-days.slow.test.ts",
  "swarm audit sign --keys --genesis --anchor -o": "cli/audit/signed-days.slow.test.ts",
  "swarm audit verify": "cli/audit/verify-trail-anchors.slow.test.ts",
  "swarm audit verify-archive": "e2e/retention/age/age.e2e.ts",
  "swarm audit verify-day": "cli/audit/signed-days.slow.test.ts",
  "swarm audit verify-day --auditor --genesis": "cli/audit/signed-days.slow.test.ts",
  "swarm bank holds decision": "e2e/extensions/exports/screening.e2e.ts",
  "swarm bank holds list": "e2e/extensions/exports/screening.e2e.ts",
  "swarm bank holds reject": "e2e/extensions/exports/screening.e2e.ts",
  "swarm bank holds release": "e2e/extensions/exports/screening.e2e.ts",
  "swarm bank statement": "e2e/payments/schemes/statements.e2e.ts",
  "swarm bank webhook replay": "e2e/payments/webhooks.e2e.ts",
  "swarm bank webhook status": "e2e/payments/webhooks.e2e.ts",
  "swarm chain confirm-date": "e2e/retention/age/long-gap.e2e.ts",
  "swarm chaos": "e2e/kubernetes/chaos.ts",
  "swarm console": "e2e/kubernetes/plugin/commands.ts",
  "swarm governance approve-keys": "e2e/faults/rollouts/key-approval.e2e.ts",
  "swarm governance approve-keys --export": "e2e/faults/rollouts/key-approval.e2e.ts",
  "swarm governance approve-keys -f --sign": "e2e/faults/rollouts/key-approval.e2e.ts",
  "swarm governance calendar": "e2e/payments/schemes/statements.e2e.ts",
  "swarm governance propose --account": "e2e/sites/sites.e2e.ts",
  "swarm key generate": "e2e/extensions/post-quantum/second-keys.e2e.ts",
  "swarm link add": "e2e/extensions/links/commands.e2e.ts",
  "swarm link audit": "e2e/extensions/links/commands.e2e.ts",
  "swarm link move": "e2e/extensions/links/commands.e2e.ts",
  "swarm link renew": "e2e/extensions/links/commands.e2e.ts",
  "swarm link status": "e2e/extensions/links/commands.e2e.ts",
  "swarm netting audit": "e2e/extensions/netting/operator.e2e.ts",
  "swarm netting change": "e2e/extensions/netting/commands.e2e.ts",
  "swarm netting close": "e2e/extensions/netting/commands.e2e.ts",
  "swarm netting notice": "e2e/extensions/netting/commands.e2e.ts",
  "swarm netting notice --as --sign": "e2e/extensions/netting/commands.e2e.ts",
  "swarm netting open": "e2e/extensions/netting/commands.e2e.ts",
  "swarm netting open --currency --agent --agent-key --auditor-key --member --verifying-key":
    "e2e/extensions/netting/commands.e2e.ts",
  "swarm netting prefund": "e2e/extensions/netting/commands.e2e.ts",
  "swarm netting prefund --as --sign": "e2e/extensions/netting/commands.e2e.ts",
  "swarm netting retire": "e2e/extensions/netting/controls.e2e.ts",
  "swarm netting status": "e2e/extensions/netting/commands.e2e.ts",
  "swarm netting verify": "e2e/extensions/netting/commands.e2e.ts",
  "swarm netting verify --genesis": "e2e/extensions/netting/commands.e2e.ts",
  "swarm proof anchor create --genesis --fingerprint --validator": "cli/proofs/trust-anchor-commands.slow.test.ts",
  "swarm proof anchor create --sealed --genesis --validator": "e2e/extensions/post-quantum/seals.e2e.ts",
  "swarm proof anchor show": "cli/proofs/trust-anchor-commands.slow.test.ts",
  "swarm proof anchor update --validator": "cli/proofs/trust-anchor-commands.slow.test.ts",
  "swarm proof refresh --sealed": "e2e/extensions/post-quantum/seals.e2e.ts",
  "swarm proof verify --sealed": "e2e/extensions/post-quantum/seals.e2e.ts",
  "swarm rollout pause": "cli/swarms/rollout.slow.test.ts",
  "swarm rollout promote": "cli/swarms/rollout.slow.test.ts",
  "swarm rollout restart": "cli/swarms/lifecycle.slow.test.ts",
  "swarm rollout resume": "cli/swarms/rollout.slow.test.ts",
  "swarm site card": "e2e/sites/sites.e2e.ts",
  "swarm site card -f --sign": "cli/sites/sites.slow.test.ts",
  "swarm site found --context --sign": "cli/sites/sites.slow.test.ts",
  "swarm site invite": "e2e/sites/sites.e2e.ts",
  "swarm wake": "e2e/faults/identities.e2e.ts",
};
