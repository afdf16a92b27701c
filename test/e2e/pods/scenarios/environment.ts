import { ConfigMap, Node, Pod, Secret } from '../../../../src/kube/api/generated/core.ts'
import { isReady } from '../../../../src/kube/api/objects/pods.ts'
import { ENTRY_POINT, TOOLS } from '../images.ts'
import { IDLE, shell, type PodScenario } from '../pod-box.ts'

/** Parses the output of `env`. */
function variablesOf(output: string): Record<string, string> {
  return Object.fromEntries(output.split('\n').map((line) => line.split(/=(.*)/).slice(0, 2)))
}

const printing = { name: 'main', image: TOOLS, command: ['/bin/env'] }

export const ENVIRONMENT: readonly PodScenario[] = [
  {
    title: 'the environment takes keys and whole objects from ConfigMaps and Secrets',
    isCore: true,
    async run(box, t) {
      const name = 'source'
      await box.create(ConfigMap, { metadata: { name }, data: { a: '1', b: '2' } })
      await box.create(Secret, { metadata: { name }, stringData: { c: '3' } })
      const env = [
        { name: 'KEY', valueFrom: { configMapKeyRef: { name, key: 'b' } } },
        { name: 'SECRET', valueFrom: { secretKeyRef: { name, key: 'c' } } },
        { name: 'ABSENT', valueFrom: { secretKeyRef: { name: 'none', key: 'c', optional: true } } },
      ]
      const envFrom = [{ configMapRef: { name } }, { prefix: '1-~#', secretRef: { name } }]
      await box.finish('env', { containers: [{ ...printing, env, envFrom }] })
      const variables = variablesOf(await box.logs('env'))
      t.has(variables, { KEY: '2', SECRET: '3', a: '1', b: '2', '1-~#c': '3' })
      t.notOk('ABSENT' in variables)
    },
  },
  {
    title: 'a container waits for the ConfigMap of its environment',
    async run(box, t) {
      await box.pod('early', {
        containers: [shell(IDLE, { envFrom: [{ configMapRef: { name: 'late' } }] })],
      })
      t.equal(await box.waits('early', /CreateContainerConfigError/), 'configmap "late" not found')
      await box.create(ConfigMap, { metadata: { name: 'late' }, data: { A: 'here' } })
      await box.podWhen('early', 'is ready', isReady)
      t.equal(await box.sh('early', 'echo $A'), 'here')
    },
  },
  {
    title: 'the environment describes the pod, its resources and the existing Services',
    async run(box, t) {
      const { clusterIP } = (await box.service('my-db')).spec
      const fields = [
        'metadata.name',
        'metadata.namespace',
        'metadata.uid',
        'status.podIP',
        'status.hostIP',
        'status.hostIPs',
      ]
      const amounts = ['requests.cpu', 'requests.memory', 'limits.memory', 'limits.cpu']
      const env = [
        ...fields.map((name) => ({ name, valueFrom: { fieldRef: { fieldPath: name } } })),
        ...amounts.map((name) => ({ name, valueFrom: { resourceFieldRef: { resource: name } } })),
      ]
      const resources = { requests: { cpu: '50m', memory: '32Mi' }, limits: { memory: '64Mi' } }
      const { metadata, spec, status } = await box.finish('own', {
        containers: [{ ...printing, env, resources }],
      })
      const cpus = box.get(Node, spec.nodeName ?? '')?.status.allocatable?.['cpu']
      t.has(variablesOf(await box.logs('own')), {
        'metadata.name': 'own',
        'metadata.namespace': box.namespace,
        'metadata.uid': metadata.uid,
        'status.podIP': status.podIP,
        'status.hostIP': status.hostIP,
        'status.hostIPs': status.hostIP,
        'requests.cpu': '1',
        'requests.memory': `${32 * 2 ** 20}`,
        'limits.memory': `${64 * 2 ** 20}`,
        'limits.cpu': cpus,
        MY_DB_SERVICE_HOST: clusterIP,
        MY_DB_SERVICE_PORT: '80',
        MY_DB_SERVICE_PORT_TCP: '80',
        MY_DB_PORT: `tcp://${clusterIP}:80`,
        MY_DB_PORT_80_TCP_ADDR: clusterIP,
        KUBERNETES_SERVICE_PORT: '443',
      })
    },
  },
  {
    title: '$(VAR) is expanded in later variables, the command and the arguments',
    async run(box, t) {
      const env = [
        { name: 'EARLY', value: '$(A)' },
        { name: 'A', value: 'a' },
        { name: 'B', value: '$(A)b' },
      ]
      const container = {
        name: 'main',
        image: TOOLS,
        env,
        command: ['echo', '$(B)'],
        args: ['$(EARLY)', '$$(A)', '$(NONE)'],
      }
      await box.finish('expanded', { containers: [container] })
      t.equal(await box.logs('expanded'), 'ab $(A) $(A) $(NONE)')
    },
  },
  {
    title: 'the agent writes /etc/hosts, unless the pod mounts its own or is in the host network',
    async run(box, t) {
      await box.create(ConfigMap, { metadata: { name: 'hosts' }, data: { hosts: '127.0.0.1 own' } })
      const volumeMounts = [{ name: 'hosts', mountPath: '/etc/hosts', subPath: 'hosts' }]
      const [{ status }, onHost] = await Promise.all([
        box.start('aliased', {
          hostAliases: [{ ip: '127.0.0.9', hostnames: ['one', 'two'] }],
          containers: [shell(IDLE), shell(IDLE, { name: 'own', volumeMounts })],
          volumes: [{ name: 'hosts', configMap: { name: 'hosts' } }],
        }),
        box.start('on-host', { hostNetwork: true }),
      ])
      t.match(
        await box.sh('aliased', 'cat /etc/hosts'),
        /^# Kubernetes-managed hosts file\.\n[^]*127\.0\.0\.9\tone\ttwo/,
      )
      t.equal(await box.sh('aliased', 'hostname -i'), status.podIP)
      t.match(
        await box.sh('aliased', 'socat - TCP:two:1 </dev/null'),
        '127.0.0.9',
        'an alias resolves',
      )
      t.equal(await box.sh('aliased', 'cat /etc/hosts', 'own'), '127.0.0.1 own')
      t.notMatch(await box.sh('on-host', 'cat /etc/hosts'), /\ton-host$/m)
      t.equal(onHost.status.podIP, onHost.status.hostIP)
    },
  },
  {
    title: 'users, groups, the root file system and privileges follow the security context',
    isCore: true,
    async run(box, t) {
      const report =
        'echo $(id -u) $(id -g) $(setuid-id -u) $(touch /tmp/x 2>/dev/null && echo rw || echo ro)'
      const link = 'ip link add br0 type bridge 2>/dev/null && echo allowed || echo denied'
      const cases = {
        pod: [report, {}, '1001 2001 0 rw'],
        own: [
          report,
          { runAsUser: 1002, runAsGroup: 2002, readOnlyRootFilesystem: true },
          '1002 2002 0 ro',
        ],
        fixed: [report, { allowPrivilegeEscalation: false }, '1001 2001 1001 rw'],
        plain: [link, { runAsUser: 0 }, 'denied'],
        capable: [link, { runAsUser: 0, capabilities: { add: ['NET_ADMIN'] } }, 'allowed'],
        filtered: [
          'grep Seccomp: /proc/self/status',
          { seccompProfile: { type: 'RuntimeDefault' } },
          'Seccomp:\t2',
        ],
      } as const
      const containers = Object.entries(cases).map(([name, [script, securityContext]]) =>
        shell(script, { name, securityContext }),
      )
      await box.finish('secured', {
        securityContext: { runAsUser: 1001, runAsGroup: 2001 },
        containers,
      })
      for (const [name, [, , expected]] of Object.entries(cases)) {
        const { state } = box.statusOf('secured', name) ?? {}
        t.equal(await box.logs('secured', name), expected, name, { state })
      }
      await box.pod('root', {
        securityContext: { runAsNonRoot: true },
        containers: [{ name: 'main', image: ENTRY_POINT }],
      })
      t.match(
        await box.waits('root', /CreateContainerConfigError/),
        'runAsNonRoot and image will run as root',
      )
    },
  },
  {
    title: 'a safe sysctl is set, an unsafe one fails the pod, and an invalid one is refused',
    async run(box, t) {
      const setting = (name: string) => ({
        securityContext: { sysctls: [{ name, value: '100' }] },
        containers: [shell(`sysctl -n ${name}`)],
      })
      await box.finish('safe', setting('net.ipv4.ip_unprivileged_port_start'))
      t.equal(await box.logs('safe'), '100')
      t.match((await box.finish('unsafe', setting('net.core.somaxconn'))).status, {
        phase: 'Failed',
        reason: 'SysctlForbidden',
      })
      await t.rejects(
        box.pod('invalid', setting('foo-')),
        /sysctls\[0\]\.name: Invalid value: "foo-"/,
      )
      t.equal(box.get(Pod, 'invalid'), undefined)
    },
  },
]
