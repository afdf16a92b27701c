import { each, request, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { POD } from './templates.ts'
import { NOT_A_SERVER_ERROR } from '../requests/reasons.ts'

const { create, update, merge, strategic, post, get, list, remove, applyOnly } = stepsFor(POD)
const BOUND = { 'spec.nodeName': 'node-1' }
const GATED = { 'spec.schedulingGates': [{ name: 'a' }] }
const SIZED = { 'spec.containers.0.resources.limits': { cpu: '1', memory: '1Gi' } }
const DEBUG = { name: 'debug', image: 'busybox', targetContainerName: 'app' }
const TIME = '2025-01-01T00:00:00Z'
const EVICTION = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'a' } }
const bindingTo = (target: object) => ({ kind: 'Binding', metadata: { name: 'a' }, target })
const bind = (target: object = { name: 'node-1' }) => post('/binding', bindingTo(target))
const debug = (container: object) =>
  strategic({ 'spec.ephemeralContainers': [container] }, '/ephemeralcontainers')
const resize = (resources: object) =>
  strategic({ 'spec.containers': [{ name: 'app', resources }] }, '/resize')
const state = (fields: object) => ({
  phase: 'Running',
  containerStatuses: [{ name: 'app', image: 'nginx', ...fields }],
})

export const suite: Suite = {
  cases: {
    ...each((edits: Edits) => [create(), update(edits)], {
      'changes its command': { 'spec.containers.0.command': ['sh'] },
      'changes its resources': SIZED,
      'changes its node': BOUND,
      'loses its image': { 'spec.containers.0.image': '' },
      'gains a container': { 'spec.containers.1': { name: 'b', image: 'b' } },
      'gains a deadline': { 'spec.activeDeadlineSeconds': 60 },
      'gains a toleration': { 'spec.tolerations.2': { key: 'a', operator: 'Exists' } },
      'loses its tolerations': { 'spec.tolerations': undefined },
      'gains a scheduling gate': GATED,
      'gains an ephemeral container by an update': { 'spec.ephemeralContainers': [DEBUG] },
    }),
    'extends its deadline': [
      create({ 'spec.activeDeadlineSeconds': 60 }),
      merge({ 'spec.activeDeadlineSeconds': 90 }),
    ],
    'is placed and released while gated': [
      create(GATED),
      merge({ 'spec.nodeSelector.zone': 'a' }),
      merge({ 'spec.schedulingGates': null }),
    ],
    ...each((status: Edits) => [create(BOUND), strategic({ status }, '/status')], {
      runs: {
        ...state({ ready: true, state: { running: { startedAt: TIME } } }),
        podIP: '203.0.113.5',
        conditions: [{ type: 'Ready', status: 'True' }],
      },
      'crashes in a loop': state({
        restartCount: 4,
        state: { waiting: { reason: 'CrashLoopBackOff' } },
        lastState: { terminated: { exitCode: 1, finishedAt: TIME } },
      }),
      'is killed': state({ state: { terminated: { exitCode: 137 } } }),
      'is evicted by its node': { phase: 'Failed', reason: 'Evicted' },
      'has two address families': { podIPs: [{ ip: '203.0.113.5' }, { ip: '2001:db8::5' }] },
      'has an invalid address': { podIP: '203.0.113' },
      'changes its QoS class': { qosClass: 'Guaranteed' },
    }),
    'gets a condition by apply': [
      create(),
      applyOnly({ 'status.conditions': [{ type: 'example.com/ok', status: 'True' }] }, '/status'),
    ],
    'is bound': [create(), bind()],
    'is bound twice': [create(), bind(), bind({ name: 'node-2' })],
    'is bound while gated': [create(GATED), bind()],
    'is bound to nothing': [create(), bind({})],
    'is bound though missing': bind(),
    'is bound through the old resource': [
      create(),
      request('POST', '/api/v1/namespaces/$id/bindings', bindingTo({ name: 'node-1' })),
    ],
    'is evicted': [create(BOUND), post('/eviction', EVICTION)],
    'is evicted in a dry run': [create(BOUND), post('/eviction?dryRun=All', EVICTION)],
    'is evicted though missing': post('/eviction', EVICTION),
    'is evicted under another name': [
      create(),
      post('/eviction', { ...EVICTION, metadata: { name: 'b' } }),
    ],
    'is debugged': [create(), debug(DEBUG), get('/ephemeralcontainers')],
    'is debugged with ports': [create(), debug({ ...DEBUG, ports: [{ containerPort: 80 }] })],
    'is debugged in a missing container': [create(), debug({ ...DEBUG, targetContainerName: 'b' })],
    'changes its debugger': [create(), debug(DEBUG), debug({ ...DEBUG, image: 'b' })],
    'is resized': [create(SIZED), resize({ limits: { cpu: '2' }, requests: { cpu: '2' } })],
    'is resized out of its QoS class': [create(SIZED), resize({ requests: { cpu: '500m' } })],
    'is resized out of BestEffort': [create(), resize({ requests: { cpu: '500m' } })],
    'is resized in storage': [create(SIZED), resize({ limits: { 'ephemeral-storage': '1Gi' } })],
    'is deleted on a node': [create(BOUND), remove()],
    'is deleted again, sooner': [create(BOUND), remove(), remove('?gracePeriodSeconds=5')],
    'is deleted by force': [create(BOUND), remove('', { gracePeriodSeconds: 0 })],
    'is deleted after it has ended': [
      create(BOUND),
      merge({ 'status.phase': 'Succeeded' }, '/status'),
      remove(),
    ],
    'is selected by node and phase': [
      create(BOUND),
      create({ 'metadata.name': 'b' }),
      list('?fieldSelector=spec.nodeName=node-1,status.phase!=Failed'),
    ],
    'has no log without a node': [create(), get('/log')],
    'has no log of a missing container': [create(), get('/log?container=b')],
    'has no log of negative length': [create(), get('/log?tailLines=-1')],
    'runs no command without a node': [create(), get('/exec?command=ls&stdout=true')],
  },
  known: {
    [NOT_A_SERVER_ERROR]: ['is bound to nothing'],
  },
}
