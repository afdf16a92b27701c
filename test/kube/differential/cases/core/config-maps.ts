import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'

const steps = stepsFor({ apiVersion: 'v1', kind: 'ConfigMap', data: { mode: 'fast' } })
const { create, merge, apply, remove } = steps

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'data.mode': 'slow' }),
    ...each((data: unknown) => create({ data }), {
      'is empty': {},
      'has files': { 'app.yaml': 'a: 1\nb: <2>\n', '.env': '', LOG_LEVEL: 'größe' },
      'has a path as a key': { 'conf/app.yaml': '' },
      'has a key with a space': { 'log level': '' },
      'has an empty key': { '': 'a' },
      'has a key that starts with two dots': { '..data': '' },
      'has a long key': { ['k'.repeat(254)]: '' },
      'has a number as a value': { port: 8080 },
      'has a boolean as a value': { debug: true },
      'has null as a value': { mode: null },
    }),
    ...each((binaryData: object) => create({ binaryData }), {
      'has binary data': { logo: 'AAEC' },
      'has binary data that is not base64': { logo: 'not base64!' },
      'has an invalid binary key': { 'a/b': 'AAEC' },
      'has one key in both maps': { mode: 'AAEC' },
    }),
    ...each((edits: Edits) => [create({ immutable: true }), merge(edits)], {
      'changes immutable data': { 'data.mode': 'slow' },
      'adds immutable binary data': { 'binaryData.logo': 'AAEC' },
      'stops being immutable': { immutable: false },
      'is labelled while immutable': { 'metadata.labels.a': 'b' },
    }),
    'is deleted while immutable': [create({ immutable: true }), remove()],
    'becomes immutable with a change': [create(), merge({ immutable: true, 'data.mode': 'slow' })],
    'loses a key by a patch': [create(), merge({ 'data.mode': null })],
    'loses a key by apply': [apply(), apply({ data: { other: 'a' } })],
  },
}
