import { httpTransport } from '../../../src/kube/client/http/http-transport.ts'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'
import type { KubeTransport } from '../../../src/kube/client/transport.ts'
import { exitOnSignals } from '../../../src/os/index.ts'
import { etcd, Stack, upstreamVersion } from '../../harness/index.ts'
import { ADMIN, Caller } from './caller.ts'
import { until } from '../../harness/until.ts'

const READY_MS = 60_000

/** With these, 1.34 serves MutatingAdmissionPolicy, as v1beta1. */
export const MUTATING_POLICY_FLAGS = [
  '--feature-gates=MutatingAdmissionPolicy=true',
  '--runtime-config=admissionregistration.k8s.io/v1beta1=true',
]

/** A real kube-apiserver on etcd, without controllers, whose answers tests record. */
export interface Oracle {
  /** Calls as {@link ADMIN}. */
  readonly admin: Caller
  /** Calls with a client certificate for this user. */
  readonly callerFor: (name: string, groups?: readonly string[]) => Promise<Caller>
  /** An administrator's file for kubectl. */
  readonly kubeconfig: string
  readonly stop: () => Promise<void>
}

/** Starts the kube-apiserver on PATH, with more flags if given. It ends with this process. */
export async function startOracle(apiServerFlags: readonly string[] = []): Promise<Oracle> {
  const upstreamApiOn = etcd('etcd')
  if (upstreamApiOn === undefined || upstreamVersion() === undefined) {
    throw new Error('Kubernetes or etcd is not on PATH: run .ci/tools')
  }
  // An exit, unlike a signal, ends the stack's processes.
  exitOnSignals()
  const stack = await Stack.start({ upstreamApiOn, controllers: 'none', apiServerFlags })
  const { keysDir, kubeconfig, port } = stack.place
  const authority = await ApiCertificateAuthority.open(keysDir)
  const transportFor = async (name: string, groups: readonly string[]): Promise<KubeTransport> => {
    const keyPair = await authority.issue({ name, groups })
    const credentials = { get: async () => keyPair }
    return httpTransport({ url: `https://127.0.0.1:${port}`, ca: authority.cert, credentials })
  }
  const admin = new Caller(await transportFor(ADMIN.name, ADMIN.groups))
  // The default roles and priority classes exist only once it is ready.
  const isReady = async () => (await admin.call('GET', '/readyz')).code === 200
  await until('kube-apiserver is ready', isReady, READY_MS)
  return {
    admin,
    callerFor: async (name, groups = []) => new Caller(await transportFor(name, groups)),
    kubeconfig,
    stop: () => stack.stop(),
  }
}
