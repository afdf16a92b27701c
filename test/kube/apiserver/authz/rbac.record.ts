import { setTimeout as wait } from 'node:timers/promises'
import { etcd, Stack } from '../../../harness/index.ts'
import { startOracle } from '../../differential/oracle.ts'
import { writeRecording } from '../../differential/recording.ts'
import { DEFAULTS, policyObjects } from './default-objects.ts'
import { MATRIX, runMatrix } from './matrix.ts'

/** Long enough for kube-apiserver's informers, and for the aggregation of the default roles. */
const SETTLE_MS = 3000

const oracle = await startOracle()
writeRecording(MATRIX, await runMatrix(oracle, () => wait(SETTLE_MS)))
await oracle.stop()

const stack = await Stack.start({ upstreamApiOn: etcd('etcd'), controllers: 'upstream' })
await wait(SETTLE_MS)
writeRecording(DEFAULTS, await policyObjects((await stack.connect('record')).client))
await stack.stop()
