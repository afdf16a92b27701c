import { below, each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { POD } from './templates.ts'

const { create } = stepsFor(POD)
const container = (edits: Edits) => create(below('spec.containers.0', edits))
const init = (edits: Edits) =>
  create({ 'spec.initContainers': [{ name: 'i', image: 'i', ...edits }] })
const HTTP = { httpGet: { port: 80 } }
const DIGEST = `sha256:${'a'.repeat(64)}`

export const suite: Suite = {
  cases: {
    ...each((image: string) => container({ image }), {
      'image without a tag': 'nginx',
      'image with the tag latest': 'registry.example.com:5000/team/app:latest',
      'image with a digest': `nginx@${DIGEST}`,
      'image with latest and a digest': `nginx:latest@${DIGEST}`,
      'image in upper case': 'Nginx',
      'image with an upper-case path': 'example.com/Team/app',
      'image with a trailing space': 'nginx ',
      'image with an empty tag': 'nginx:',
      'no image': '',
    }),
    ...each(container, {
      'no name': { name: undefined },
      'name with an underscore': { name: 'my_app' },
      'command and directory': { command: ['sh', '-c'], args: ['a && b <c'], workingDir: '/w' },
      'command as a string': { command: 'sleep 1' },
      'unknown pull policy': { imagePullPolicy: 'always' },
      'unknown termination message policy': { terminationMessagePolicy: 'Logs' },
      'terminal and input': { stdin: true, tty: true },
      'hook that sleeps': { 'lifecycle.preStop.sleep.seconds': 5 },
      'hook that outlasts the grace period': { 'lifecycle.preStop.sleep.seconds': 60 },
      'hook without a handler': { 'lifecycle.postStart': {} },
      'hook over HTTP': { 'lifecycle.preStop': HTTP },
      'readiness with a grace period': {
        readinessProbe: { ...HTTP, terminationGracePeriodSeconds: 5 },
      },
      'resize policy': { resizePolicy: [{ resourceName: 'cpu', restartPolicy: 'NotRequired' }] },
      'resize policy for storage': {
        resizePolicy: [{ resourceName: 'storage', restartPolicy: 'NotRequired' }],
      },
      'variables from a ConfigMap': { envFrom: [{ prefix: 'A_', configMapRef: { name: 'a' } }] },
      'variables from nothing': { envFrom: [{ prefix: 'A_' }] },
      'variables from two sources': {
        envFrom: [{ configMapRef: { name: 'a' }, secretRef: { name: 'a' } }],
      },
      'variables from an invalid name': { envFrom: [{ secretRef: { name: 'My_Secret' } }] },
      'repeated variable': {
        env: [
          { name: 'A', value: '1' },
          { name: 'A', value: '2' },
        ],
      },
    }),
    ...each((variable: Edits) => container({ env: [{ name: 'A', ...variable }] }), {
      'variable with a number': { value: 1 },
      'variable without a name': { name: undefined },
      'variable with an equals sign': { name: 'A=B' },
      'variable from a field': { valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
      'variable from a label': { valueFrom: { fieldRef: { fieldPath: "metadata.labels['a']" } } },
      'variable from an unknown field': { valueFrom: { fieldRef: { fieldPath: 'spec.image' } } },
      'variable from a limit': { valueFrom: { resourceFieldRef: { resource: 'limits.cpu' } } },
      'variable from a Secret': { valueFrom: { secretKeyRef: { name: 'a', key: 'b' } } },
      'variable from a Secret without a key': { valueFrom: { secretKeyRef: { name: 'a' } } },
      'variable from a ConfigMap without a name': { valueFrom: { configMapKeyRef: { key: 'a' } } },
      'variable with a value and a source': {
        value: 'a',
        valueFrom: { secretKeyRef: { name: 'a', key: 'b' } },
      },
      'variable with an empty source': { valueFrom: {} },
    }),
    ...each((ports: Edits[]) => container({ ports }), {
      'named ports': [
        { name: 'http', containerPort: 80 },
        { containerPort: 53, protocol: 'UDP' },
      ],
      'port without a number': [{ name: 'http' }],
      'port 70000': [{ containerPort: 70_000 }],
      'port as a string': [{ containerPort: '80' }],
      'port with a long name': [{ name: 'prometheus-metrics', containerPort: 80 }],
      'port with a numeric name': [{ name: '80', containerPort: 80 }],
      'protocol in lower case': [{ containerPort: 80, protocol: 'tcp' }],
      'repeated port': [{ containerPort: 80 }, { containerPort: 80 }],
      'repeated port name': [
        { name: 'a', containerPort: 80 },
        { name: 'a', containerPort: 81 },
      ],
      'repeated host port': [
        { containerPort: 1, hostPort: 80 },
        { containerPort: 2, hostPort: 80 },
      ],
    }),
    ...each((resources: Edits) => container({ resources }), {
      'limits only': { limits: { cpu: 1, memory: '1024Mi' } },
      'requests only': { requests: { cpu: 0.5, memory: '1.5Gi' } },
      'request above its limit': { requests: { cpu: '2' }, limits: { cpu: '1' } },
      'tiny request': { requests: { cpu: '0.0001' } },
      'negative request': { requests: { memory: '-1Mi' } },
      'memory in millibytes': { requests: { memory: '100m' } },
      'memory in MB': { requests: { memory: '100MB' } },
      'memory with an exponent': { requests: { memory: '129e6' } },
      'unknown resource': { limits: { gpu: 1 } },
      'extended resource': { limits: { 'example.com/gpu': 1 } },
      'half an extended resource': { limits: { 'example.com/gpu': '0.5' } },
      'extended resource without a limit': { requests: { 'example.com/gpu': 1 } },
      'huge pages alone': { limits: { 'hugepages-2Mi': '4Mi' } },
      'unknown claim': { claims: [{ name: 'gpu' }] },
    }),
    ...each((livenessProbe: Edits) => container({ livenessProbe }), {
      'probe over HTTP': HTTP,
      'probe by a command': { exec: { command: ['true'] }, periodSeconds: 5 },
      'probe over gRPC': { grpc: { port: 9000 } },
      'probe of a named port': { tcpSocket: { port: 'http' } },
      'probe of a quoted number': { tcpSocket: { port: '80' } },
      'probe without a port': { httpGet: { path: '/' } },
      'probe with a scheme in lower case': { httpGet: { port: 80, scheme: 'http' } },
      'probe without a handler': { periodSeconds: 5 },
      'probe with two handlers': { ...HTTP, exec: { command: ['true'] } },
      'probe with a negative delay': { ...HTTP, initialDelaySeconds: -1 },
      'probe that must succeed twice': { ...HTTP, successThreshold: 2 },
      'probe with no grace period': { ...HTTP, terminationGracePeriodSeconds: 0 },
    }),
    ...each((securityContext: Edits) => container({ securityContext }), {
      restricted: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      privileged: { privileged: true },
      'privileged without escalation': { privileged: true, allowPrivilegeEscalation: false },
      'administrator without escalation': {
        capabilities: { add: ['CAP_SYS_ADMIN'] },
        allowPrivilegeEscalation: false,
      },
      'unknown seccomp type': { seccompProfile: { type: 'runtime/default' } },
    }),
    ...each(init, {
      'init container': {},
      'init container with a probe': { readinessProbe: HTTP },
      sidecar: { restartPolicy: 'Always', readinessProbe: HTTP },
    }),
  },
}
