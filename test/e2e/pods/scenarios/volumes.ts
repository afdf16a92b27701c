import {
  ConfigMap,
  Namespace,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Secret,
  ServiceAccount,
  type Volume,
} from '../../../../src/kube/api/generated/core.ts'
import { isReady } from '../../../../src/kube/api/objects/pods.ts'
import type { Draft } from '../../../../src/kube/api/objects/resource.ts'
import { AS_ROOT, IDLE, shell, type PodScenario } from '../pod-box.ts'

const TOKEN_DIR = '/var/run/secrets/kubernetes.io/serviceaccount'

/** The spec of a pod that mounts each volume at `/NAME`. */
function mounting(sources: Record<string, Draft<Volume>>, script = IDLE) {
  const volumes = Object.entries(sources).map(([name, source]) => ({ ...source, name }))
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }))
  return { volumes, containers: [shell(script, { volumeMounts })] }
}

/** A script that prints the mode and content of each file. */
function show(...files: readonly string[]): string {
  return `for f in ${files.join(' ')}; do echo $(stat -Lc %a $f) $(cat $f); done`
}

const field = (path: string, fieldPath: string) => ({ path, fieldRef: { fieldPath } })
const name = 'source'

export const VOLUMES: readonly PodScenario[] = [
  {
    title: 'changes of ConfigMaps, Secrets and labels reach a running pod, also optional ones',
    isCore: true,
    async run(box) {
      for (const each of [name, 'leaving']) {
        await box.create(ConfigMap, { metadata: { name: each }, data: { map: 'old' } })
        await box.create(Secret, { metadata: { name: each }, stringData: { secret: 'old' } })
      }
      const items = [
        field('labels', 'metadata.labels'),
        field('note', "metadata.annotations['note']"),
      ]
      const both = (each: string) => [
        { configMap: { name: each, optional: true } },
        { secret: { name: each, optional: true } },
      ]
      const spec = mounting({
        map: { configMap: { name } },
        secret: { secret: { secretName: name } },
        down: { downwardAPI: { items } },
        all: { projected: { sources: [...both(name), { downwardAPI: { items } }] } },
        coming: { projected: { sources: both('coming') } },
        'coming-map': { configMap: { name: 'coming', optional: true } },
        'leaving-secret': { secret: { secretName: 'leaving', optional: true } },
        leaving: { projected: { sources: both('leaving') } },
      })
      await box.start('reader', spec, { labels: { v: 'old' }, annotations: { note: 'old' } })
      const current = 'echo $(grep -h . /map/* /secret/* /down/* /all/*)'
      const optional = 'echo $(ls -d /coming*/* /leaving*/* 2>/dev/null | sort)'
      const expected = (v: string) => `${v} ${v} v="${v}" ${v} v="${v}" ${v} ${v} ${v}`
      await box.prints('the first values', 'reader', current, expected('old'))
      await box.prints(
        'the first files',
        'reader',
        optional,
        '/leaving-secret/secret /leaving/map /leaving/secret',
      )
      await box.patch(ConfigMap, name, { data: { map: 'new' } })
      await box.patch(Secret, name, { stringData: { secret: 'new' } })
      await box.create(ConfigMap, { metadata: { name: 'coming' }, data: { map: 'new' } })
      await box.create(Secret, { metadata: { name: 'coming' }, stringData: { secret: 'new' } })
      await Promise.all([box.delete(ConfigMap, 'leaving'), box.delete(Secret, 'leaving')])
      await box.patch(Pod, 'reader', {
        metadata: { labels: { v: 'new' }, annotations: { note: 'new' } },
      })
      await box.prints('the new values', 'reader', current, expected('new'))
      await box.prints(
        'the new files',
        'reader',
        optional,
        '/coming-map/map /coming/map /coming/secret',
      )
    },
  },
  {
    title: 'ConfigMaps and Secrets appear as files, with their items and modes',
    isCore: true,
    async run(box, t) {
      const other = `${box.namespace}-other`
      await box.create(Namespace, { metadata: { name: other } })
      await box.create(Secret, { metadata: { namespace: other, name }, stringData: { b: 'other' } })
      await box.create(ConfigMap, {
        metadata: { name },
        data: { a: 'map' },
        binaryData: { raw: '3sr+ALq+' },
      })
      await box.create(Secret, { metadata: { name }, stringData: { b: 'secret' } })
      const items = (key: string) => [
        { key, path: 'in/dir' },
        { key, path: 'own', mode: 0o400 },
      ]
      const spec = mounting({
        map: { configMap: { name } },
        secret: { secret: { secretName: name } },
        'map-items': { configMap: { name, items: items('a'), defaultMode: 0o440 } },
        'secret-items': { secret: { secretName: name, items: items('b'), defaultMode: 0o440 } },
        all: {
          projected: {
            defaultMode: 0o440,
            sources: [{ configMap: { name, items: items('a') } }, { secret: { name } }],
          },
        },
      })
      await box.start('reader', { ...spec, ...AS_ROOT })
      const read = (...files: string[]) => box.sh('reader', show(...files))
      t.equal(await read('/map/a', '/secret/b'), '644 map\n644 secret')
      t.equal(await box.sh('reader', 'base64 /map/raw'), '3sr+ALq+')
      t.equal(await read('/map-items/in/dir', '/map-items/own'), '440 map\n400 map')
      t.equal(await read('/secret-items/in/dir', '/secret-items/own'), '440 secret\n400 secret')
      t.equal(await read('/all/in/dir', '/all/own', '/all/b'), '440 map\n400 map\n440 secret')
      t.equal(await box.sh('reader', 'ls /map-items | xargs'), 'in own')
      t.equal(await box.sh('reader', 'stat -fc %T /secret'), 'tmpfs')
      t.match(await box.sh('reader', 'touch /map/new'), 'Read-only file system')
    },
  },
  {
    title: 'a user who is not root reads volumes, and fsGroup owns them',
    async run(box, t) {
      await box.create(ConfigMap, { metadata: { name }, data: { a: 'map' } })
      await box.create(Secret, { metadata: { name }, stringData: { b: 'secret' } })
      const script = 'touch /empty/new; echo $(awk 1 /map/a /*/b) $(stat -Lc %g:%a /*/b /empty/new)'
      const sources = {
        map: { configMap: { name } },
        secret: { secret: { secretName: name, defaultMode: 0o440 } },
        all: { projected: { defaultMode: 0o440, sources: [{ secret: { name } }] } },
        empty: { emptyDir: {} },
      }
      await box.finish('user', {
        ...mounting(sources, script),
        securityContext: { runAsUser: 1000, fsGroup: 1234 },
      })
      t.equal(await box.logs('user'), 'map secret secret 1234:440 1234:440 1234:644')
    },
  },
  {
    title: 'downward volumes give the name, requests and limits',
    async run(box, t) {
      const amount = (path: string, resource: string, divisor: string) => ({
        path,
        resourceFieldRef: { containerName: 'main', resource, divisor },
      })
      const items = [
        { ...field('name', 'metadata.name'), mode: 0o400 },
        amount('cpu', 'requests.cpu', '1m'),
        amount('memory', 'limits.memory', '1Mi'),
        amount('unset', 'limits.cpu', '1'),
      ]
      const files = ['/down', '/all'].flatMap((dir) => items.map(({ path }) => `${dir}/${path}`))
      const spec = mounting(
        {
          down: { downwardAPI: { items } },
          all: { projected: { sources: [{ downwardAPI: { items } }] } },
        },
        show(...files),
      )
      const resources = { requests: { cpu: '25m' }, limits: { memory: '64Mi' } }
      await box.finish('down', {
        ...spec,
        ...AS_ROOT,
        containers: spec.containers.map((one) => ({ ...one, resources })),
      })
      t.match(await box.logs('down'), /^(400 down\n644 25\n644 64\n644 [1-9]\d*)\n\1$/)
    },
  },
  {
    title: 'an emptyDir is world-writable, keeps file modes, and is shared by the containers',
    async run(box, t) {
      const write = (who: string) =>
        `for m in 644 666 777; do for f in /disk/${who}$m /memory/${who}$m; do
           echo ${who} >$f; chmod $m $f
         done; done`
      const spec = mounting({ disk: { emptyDir: {} }, memory: { emptyDir: { medium: 'Memory' } } })
      const writer = (who: string, runAsUser: number) => {
        return shell(write(who), {
          name: who,
          volumeMounts: spec.containers[0]?.volumeMounts,
          securityContext: { runAsUser },
        })
      }
      await box.start('shared', {
        ...spec,
        initContainers: [writer('root', 0), writer('user', 1000)],
      })
      for (const dir of ['/disk', '/memory']) {
        t.equal(await box.sh('shared', `stat -c %a ${dir} | tail -c 4`), '777')
        t.equal(
          await box.sh('shared', `echo $(${show(`${dir}/*`)})`),
          '644 root 666 root 777 root 644 user 666 user 777 user',
        )
      }
      t.equal(await box.sh('shared', 'stat -fc %T /memory'), 'tmpfs')
    },
  },
  {
    title: 'subPath mounts one file of any kind of volume, also over a file of the image',
    async run(box, t) {
      await box.create(ConfigMap, { metadata: { name }, data: { file: 'map' } })
      await box.create(Secret, { metadata: { name }, stringData: { file: 'secret' } })
      const { volumes } = mounting({
        map: { configMap: { name } },
        secret: { secret: { secretName: name } },
        down: { downwardAPI: { items: [field('file', 'metadata.name')] } },
        all: { projected: { sources: [{ configMap: { name } }] } },
      })
      const volumeMounts = [
        ...volumes.map((one) => ({
          name: one.name,
          mountPath: `/in/${one.name}`,
          subPath: 'file',
        })),
        { name: 'map', mountPath: '/etc/image-file', subPath: 'file' },
      ]
      await box.finish('sub', {
        volumes,
        containers: [shell('echo $(awk 1 /in/* /etc/image-file)', { volumeMounts })],
      })
      t.equal(await box.logs('sub'), 'map sub map secret map')
    },
  },
  {
    title: 'subPathExpr is expanded, cannot leave its volume, and can be corrected',
    async run(box, t) {
      const { volumes } = mounting({ work: { emptyDir: {} } })
      const whole = { name: 'work', mountPath: '/whole' }
      const env = [
        { name: 'DIR', valueFrom: { fieldRef: { fieldPath: "metadata.annotations['dir']" } } },
      ]
      const containers = [
        shell(IDLE, {
          env,
          volumeMounts: [whole, { name: 'work', mountPath: '/part', subPathExpr: '$(DIR)' }],
        }),
      ]
      const initContainers = [
        shell('ln -s /etc /whole/link', { name: 'link', volumeMounts: [whole] }),
      ]
      const bad = { absolute: '/tmp', upward: '../..', linked: 'link' }
      await Promise.all(
        Object.entries(bad).map(async ([pod, dir]) => {
          await box.pod(pod, { volumes, initContainers, containers }, { annotations: { dir } })
          await box.waits(pod, /CreateContainerConfigError/)
        }),
      )
      await box.patch(Pod, 'absolute', { metadata: { annotations: { dir: 'a/b' } } })
      await box.podWhen('absolute', 'is ready', isReady)
      t.equal(await box.sh('absolute', 'echo written >/part/file; cat /whole/a/b/file'), 'written')
    },
  },
  {
    title: 'five pods with 50 ConfigMap volumes each start',
    async run(box, t) {
      const names = Array.from({ length: 50 }, (_, at) => `map-${at}`)
      for (const each of names)
        await box.create(ConfigMap, { metadata: { name: each }, data: { key: each } })
      const spec = mounting(
        Object.fromEntries(names.map((each) => [each, { configMap: { name: each } }])),
      )
      await Promise.all([1, 2, 3, 4, 5].map((at) => box.start(`many-${at}`, spec)))
      t.equal(await box.sh('many-5', 'awk 1 /map-*/key | sort -u | wc -l'), '50')
    },
  },
  {
    title: 'a pod waits for a required volume',
    async run(box, t) {
      await box.pod('early', mounting({ late: { secret: { secretName: 'late' } } }))
      await box.event('FailedMount', /volume "late".*secret "late" not found/)
      await box.create(Secret, { metadata: { name: 'late' }, stringData: { key: 'here' } })
      await box.podWhen('early', 'is ready', isReady)
      t.equal(await box.sh('early', 'cat /late/key'), 'here')
    },
  },
  {
    title: 'hostPath and local volumes outlive a pod',
    async run(box, t) {
      const nodeName = box.nodes[1]?.name ?? ''
      const path = `/var/lib/${box.namespace}`
      const host = { hostPath: { path, type: 'DirectoryOrCreate' } } as const
      await box.finish('writer', {
        ...AS_ROOT,
        nodeName,
        ...mounting({ host }, 'echo kept >/host/file'),
      })
      const claim = { accessModes: ['ReadWriteOnce'], storageClassName: box.namespace } as const
      const matchExpressions = [
        { key: 'kubernetes.io/hostname', operator: 'In', values: [nodeName] },
      ] as const
      await box.create(PersistentVolume, {
        metadata: { name: box.namespace },
        spec: {
          ...claim,
          capacity: { storage: '1Mi' },
          local: { path },
          nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
        },
      })
      await box.create(PersistentVolumeClaim, {
        metadata: { name },
        spec: { ...claim, resources: { requests: { storage: '1Mi' } } },
      })
      await box.finish(
        'reader',
        mounting({ local: { persistentVolumeClaim: { claimName: name } } }, 'cat /local/file'),
      )
      t.equal(await box.logs('reader'), 'kept')
    },
  },
  {
    title: 'a container gets a token that the API accepts, and can ask for another',
    isCore: true,
    usesAddresses: true,
    async run(box, t) {
      const sources = [
        { serviceAccountToken: { path: 'token', audience: 'vault', expirationSeconds: 600 } },
      ]
      const { metadata } = await box.start(
        'holder',
        mounting({ asked: { projected: { sources } } }),
      )
      t.equal(await box.sh('holder', `cat ${TOKEN_DIR}/namespace`), box.namespace)
      const review = async (file: string, audiences: string[]) => {
        const spec = { token: await box.sh('holder', `cat ${file}`), audiences }
        const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec }
        return (
          await box.client.api.call('POST', '/apis/authentication.k8s.io/v1/tokenreviews', body)
        )['status']
      }
      const user = {
        username: `system:serviceaccount:${box.namespace}:default`,
        extra: { 'authentication.kubernetes.io/pod-uid': [metadata.uid] },
      }
      t.has(await review(`${TOKEN_DIR}/token`, []), { authenticated: true, user })
      t.has(await review('/asked/token', ['vault']), { authenticated: true, user })
      const request = `printf 'GET /api HTTP/1.0\\r\\nAuthorization: Bearer %s\\r\\n\\r\\n' $(cat ${TOKEN_DIR}/token)`
      const server = `OPENSSL:kubernetes.default.svc:443,cafile=${TOKEN_DIR}/ca.crt`
      await box.prints(
        'the API answers at its Service',
        'holder',
        `{ ${request}; sleep 1; } | socat - ${server}`,
        /APIVersions/,
      )
    },
  },
  {
    title: "the pod's automountServiceAccountToken overrides the account's",
    async run(box, t) {
      await box.create(ServiceAccount, {
        metadata: { name: 'off' },
        automountServiceAccountToken: false,
      })
      const containers = [shell(`ls ${TOKEN_DIR} 2>/dev/null | xargs`)]
      const cases = {
        account: [{ serviceAccountName: 'off' }, ''],
        on: [
          { serviceAccountName: 'off', automountServiceAccountToken: true },
          'ca.crt namespace token',
        ],
        off: [{ automountServiceAccountToken: false }, ''],
      } as const
      for (const [pod, [spec, files]] of Object.entries(cases)) {
        await box.finish(pod, { ...spec, containers })
        t.equal(await box.logs(pod), files, pod)
      }
    },
  },
]
