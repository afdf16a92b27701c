import { valueAt } from '../../../../src/kube/api/json.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { claim, container, pod, type Run, type Script } from './script.ts'

function fields(...paths: readonly string[]): (object: JsonObject) => unknown {
  return (object) => paths.map((path) => valueAt(object, path) ?? null)
}

async function limitRanges(run: Run): Promise<void> {
  const home = await run.namespace('ranges')
  const limits = [
    {
      type: 'Container',
      min: { cpu: '100m' },
      max: { cpu: '2' },
      default: { cpu: '1', memory: '1Gi' },
      defaultRequest: { cpu: '500m' },
      maxLimitRequestRatio: { cpu: '4' },
    },
    { type: 'Pod', max: { memory: '3Gi' } },
    { type: 'PersistentVolumeClaim', min: { storage: '1Gi' }, max: { storage: '2Gi' } },
  ]
  await run.caller.must('POST', `${home}/limitranges`, {
    metadata: { name: 'r' },
    spec: { limits },
  })
  await run.settle()
  const sidecar = { ...container('s', {}, { memory: '2Gi' }), restartPolicy: 'Always' }
  const specs = {
    defaults: { initContainers: [container('i', { cpu: '1' })] },
    'below the minimum': { containers: [container('c', { cpu: '50m' }, { cpu: '60m' })] },
    'above the maximum': { containers: [container('c', {}, { cpu: '3' })] },
    'beyond the ratio': { containers: [container('c', { cpu: '300m' }, { cpu: '2' })] },
    'a default limit below the request': { containers: [container('c', { cpu: '1500m' })] },
    'a sidecar beside an init container': {
      initContainers: [sidecar, container('i', {}, { memory: '1536Mi' })],
    },
    'resources of the pod': { resources: { limits: { memory: '4Gi' } } },
  }
  const shown = (object: JsonObject): unknown => [
    valueAt(object, 'metadata.annotations'),
    (valueAt(object, 'spec.containers') as JsonObject[]).map(({ resources }) => resources),
  ]
  for (const [at, [title, spec]] of Object.entries(specs).entries()) {
    await run.post(title, `${home}/pods`, pod(`p${at}`, spec), shown)
  }
  const containers = [container('c', { cpu: '1', memory: '1Gi' }, { cpu: '3', memory: '1Gi' })]
  await run.patch('a resize', `${home}/pods/p0/resize`, { spec: { containers } })
  for (const size of ['1Mi', '1Gi', '3Gi']) {
    await run.post(`a claim of ${size}`, `${home}/persistentvolumeclaims`, claim('c', size))
  }
}

async function runtimeClasses(run: Run): Promise<void> {
  const home = await run.namespace('classes')
  const gpu = { key: 'gpu', operator: 'Exists' }
  const slow = { key: 'slow', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 60 }
  const full = {
    overhead: { podFixed: { cpu: '250m' } },
    scheduling: { nodeSelector: { kind: 'vm' }, tolerations: [gpu, slow] },
  }
  for (const [name, rest] of Object.entries({ full, bare: {} })) {
    const body = { metadata: { name }, handler: 'h', ...rest }
    await run.caller.must('POST', '/apis/node.k8s.io/v1/runtimeclasses', body)
  }
  await run.settle()
  const specs = {
    'a class': { nodeSelector: { zone: 'a' } },
    'a missing class': { runtimeClassName: 'none' },
    'a class without settings': { runtimeClassName: 'bare', tolerations: [gpu, gpu] },
    'the same overhead': { overhead: { cpu: '0.25' } },
    'another overhead and node': { overhead: { cpu: '1' }, nodeSelector: { kind: 'metal' } },
    'an added overhead of zero': { overhead: { cpu: '250m', memory: '0' } },
    'an overhead that the class lacks': { runtimeClassName: 'bare', overhead: { cpu: '0' } },
    'another node': { nodeSelector: { kind: 'metal' } },
    'a narrower toleration': { tolerations: [{ key: 'gpu', operator: 'Equal', value: 'a' }] },
    'a longer toleration': { tolerations: [{ ...slow, tolerationSeconds: 90 }, gpu] },
    'a toleration of everything': { tolerations: [{ operator: 'Exists' }] },
  }
  const shown = fields('spec.overhead', 'spec.nodeSelector', 'spec.tolerations')
  for (const [title, spec] of Object.entries(specs)) {
    const body = pod('p', { runtimeClassName: 'full', ...spec })
    await run.post(title, `${home}/pods?dryRun=All`, body, shown)
  }
}

/** The defaults and bounds that LimitRanges and RuntimeClasses give to pods. */
export const defaultsScript: Script = async (run) => {
  await limitRanges(run)
  await runtimeClasses(run)
}
