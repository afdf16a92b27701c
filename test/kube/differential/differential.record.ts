// Records kube-apiserver's answers to the cases: `node test/record.ts differential [FILE...]`.
import { setTimeout as wait } from 'node:timers/promises'
import { Deltas } from './deltas.ts'
import { MUTATING_POLICY_FLAGS, startOracle } from './oracle.ts'
import { writeRecording } from './recording.ts'
import { runCase, setUp } from './run-case.ts'
import { loadSuites } from './suites.ts'

const SETTLE_MS = 400

const oracle = await startOracle([
  // Every common installer sets this flag.
  '--allow-privileged=true',
  // These are on by default in the release that Keelson reports.
  '--feature-gates=EnvFiles=true,MaxUnavailableStatefulSet=true,HPAScaleToZero=true',
  '--feature-gates=RelaxedServiceNameValidation=true,StrictIPCIDRValidation=true',
  '--feature-gates=DRADeviceTaints=true,DRAPartitionableDevices=true,DRAExtendedResource=true',
  '--feature-gates=DRAConsumableCapacity=true,DRADeviceBindingConditions=true',
  '--feature-gates=ClusterTrustBundle=true,ClusterTrustBundleProjection=true',
  '--feature-gates=PodCertificateRequest=true',
  '--runtime-config=certificates.k8s.io/v1alpha1=true',
  '--runtime-config=certificates.k8s.io/v1beta1=true,resource.k8s.io/v1alpha3=true',
  '--runtime-config=resource.k8s.io/v1beta1=true,resource.k8s.io/v1beta2=true',
  ...MUTATING_POLICY_FLAGS,
])
const server = { caller: oracle.admin, settle: () => wait(SETTLE_MS) }
for (const { recording, setup, cases } of await loadSuites(process.argv.slice(2))) {
  const deltas = new Deltas()
  const lines = []
  const tearDown = await setUp(server, setup)
  for (const one of cases) {
    const answers = (await runCase(server, one)).map(({ answer }) => answer)
    lines.push([one.title, one.hash, ...deltas.encode(answers)])
  }
  await tearDown()
  writeRecording(recording, lines)
}
await oracle.stop()
