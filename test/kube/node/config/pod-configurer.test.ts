import { existsSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { ConfigMap, Service } from '../../../../src/kube/api/generated/core.ts'
import { RuntimeClass } from '../../../../src/kube/api/generated/node.ts'
import { PodConfigurer } from '../../../../src/kube/node/config/pod-configurer.ts'
import type { ContainerConfig } from '../../../../src/kube/node/cri/generated/messages.ts'
import { PodConfigSources } from '../../../../src/kube/node/sources/pod-config-sources.ts'
import { startWorld } from '../../../harness/api/world.ts'
import { containerOf, NODE, podOf } from './fixtures.ts'

const RUN = { attempt: 0, image: { id: 'sha256:1' }, podIps: ['10.244.1.2'] }
const HERE = { namespace: 'default' }

async function start(t: Test) {
  const world = await startWorld(t)
  const dir = t.testdir({ 'resolv.conf': 'search lan' })
  const { spec } = await world.client.create(Service, {
    metadata: { ...HERE, name: 'db' },
    spec: { ports: [{ port: 80 }] },
  })
  const configurer = new PodConfigurer(world, {
    volumes: {
      podDir: (uid) => join(dir, uid),
      devices: async () => [],
      mounts: async (_, { volumeMounts = [] }) =>
        volumeMounts.map(({ mountPath }) => ({ containerPath: mountPath, hostPath: 'volume' })),
    },
    sources: new PodConfigSources(world),
    node: () => NODE,
    hostIps: ['10.243.0.11'],
    clusterDns: '169.254.20.10',
    clusterDomain: 'cluster.local',
    resolvConf: join(dir, 'resolv.conf'),
    upstreamFiles: [join(dir, 'upstream.conf')],
    logsDir: dir,
    rootDir: dir,
    cgroups: true,
  })
  return { client: world.client, configurer, dir, serviceIp: spec.clusterIP }
}

function hostPathOf({ mounts = [] }: ContainerConfig, path: string): string {
  return mounts.findLast(({ containerPath }) => containerPath === path)?.hostPath ?? ''
}

void test("a container's config includes ConfigMap values, pod and Service IPs and /etc/hosts", async (t) => {
  const { client, configurer, serviceIp } = await start(t)
  await client.create(ConfigMap, { metadata: { ...HERE, name: 'settings' }, data: { A: 'a' } })
  const container = containerOf({
    envFrom: [{ configMapRef: { name: 'settings' } }],
    env: [{ name: 'IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } }],
    args: ['$(A) $(IP) $(DB_SERVICE_HOST)'],
  })
  const config = await configurer.container(podOf({}, HERE), container, RUN)
  t.strictSame(config.args, [`a 10.244.1.2 ${serviceIp}`])
  t.match(readFileSync(hostPathOf(config, '/etc/hosts'), 'utf8'), /\n10\.244\.1\.2\tweb\n$/)
  const onHost = await configurer.container(podOf({ hostNetwork: true }, HERE), container, RUN)
  t.match(onHost.args, ['a 10.243.0.11'])
  t.match(readFileSync(hostPathOf(onHost, '/etc/hosts'), 'utf8'), '(host network)')
  const own = containerOf({ volumeMounts: [{ name: 'v', mountPath: '/etc/hosts' }] })
  t.equal(hostPathOf(await configurer.container(podOf(), own, RUN), '/etc/hosts'), 'volume')
  await t.rejects(configurer.container(podOf(), container, RUN), {
    code: 'CreateContainerConfigError',
    message: 'configmap "settings" not found',
  })
})

void test("a pod sandbox gets its RuntimeClass's handler and the node's DNS search domains", async (t) => {
  const { client, configurer } = await start(t)
  const pod = podOf({ runtimeClassName: 'safe' })
  await t.rejects(configurer.sandbox(pod, RUN), /runtimeclass.node.k8s.io "safe" not found/)
  await client.create(RuntimeClass, { metadata: { name: 'safe' }, handler: 'runsc' })
  const { config, runtimeHandler } = await configurer.sandbox(pod, RUN)
  t.equal(runtimeHandler, 'runsc')
  t.equal(config.dnsConfig?.searches?.at(-1), 'lan')
})

void test("dnsPolicy Default gives a pod the upstream servers behind the node's stub resolver", async (t) => {
  const { configurer, dir } = await start(t)
  const serversOf = (spec = {}) =>
    configurer.sandboxConfig(podOf({ dnsPolicy: 'Default', ...spec }), RUN).dnsConfig?.servers
  writeFileSync(join(dir, 'resolv.conf'), 'nameserver 127.0.0.53\noptions edns0 trust-ad\nsearch .')
  t.strictSame(serversOf(), ['169.254.20.10'], "the cluster's DNS, while none is known")
  writeFileSync(join(dir, 'upstream.conf'), 'nameserver 192.168.1.1\nnameserver 192.168.1.2')
  t.strictSame(serversOf(), ['192.168.1.1', '192.168.1.2'])
  t.strictSame(serversOf({ hostNetwork: true }), ['127.0.0.53'], 'the stub, where it is in reach')
  writeFileSync(join(dir, 'resolv.conf'), 'nameserver ::1\nnameserver 192.168.1.9')
  t.strictSame(serversOf(), ['192.168.1.9'])
})

void test("a container's termination message comes from its file, or else from its log", async (t) => {
  const { configurer, dir } = await start(t)
  const container = containerOf({ terminationMessagePolicy: 'FallbackToLogsOnError' })
  const config = await configurer.container(podOf(), container, RUN)
  const path = hostPathOf(config, '/dev/termination-log')
  const logPath = join(dir, '0.log')
  const messageOf = (exitCode: number): Promise<string | undefined> =>
    configurer.terminationMessage({ annotations: config.annotations, exitCode, logPath })
  t.equal(statSync(path).mode & 0o777, 0o666)
  t.equal(await messageOf(1), undefined)
  writeFileSync(logPath, '2026-01-01T00:00:00.000000000Z stderr F failed\n')
  t.strictSame([await messageOf(0), await messageOf(1)], [undefined, 'failed\n'])
  writeFileSync(path, `start${'x'.repeat(4096)}`)
  t.equal(await messageOf(1), 'x'.repeat(4096))
  rmSync(path)
  symlinkSync(logPath, path)
  t.equal(await messageOf(0), undefined, 'a symbolic link is not followed')
  await configurer.container(podOf(), container, { ...RUN, attempt: 3 })
  t.notOk(existsSync(path), "an old run's file is removed")
})
