// Records what Kubernetes makes of the scripts of this folder: `node test/record.ts limits`.
import { startOracle } from '../../differential/oracle.ts'
import { writeRecording } from '../../differential/recording.ts'
import { defaultsScript } from './defaults-script.ts'
import { podSecurityScript } from './pod-security-script.ts'
import { defineWidgets, quotaScript } from './quota-script.ts'
import { recordingOf, Run } from './script.ts'
import { startUpstreamController } from './upstream-controller.ts'

const oracle = await startOracle(['--allow-privileged=true'])
await defineWidgets(oracle.admin)
const stopController = startUpstreamController(oracle.kubeconfig)
// The controller has started by the time that the last script needs it.
const scripts = { 'pod-security': podSecurityScript, defaults: defaultsScript, quota: quotaScript }
for (const [name, script] of Object.entries(scripts)) {
  const run = new Run(oracle.admin)
  await script(run)
  writeRecording(recordingOf(name), run.lines)
}
stopController()
await oracle.stop()
