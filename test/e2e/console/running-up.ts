import type { Test } from 'tap'
import type { ConsoleLink } from '../../../src/console/process/one-time-console-links.ts'
import { ask } from '../../../src/rpc/json-socket/index.ts'
import { connect, type Client } from '../../../src/client/index.ts'
import { ServiceAccount } from '../../../src/kube/api/generated/core.ts'
import { Role, RoleBinding } from '../../../src/kube/api/generated/rbac.ts'
import { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { loadKubeconfig } from '../../../src/kube/client/kubeconfig/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { httpClient } from '../../harness/api/http-client.ts'
import { startUp, type UpRecord } from '../../harness/up.ts'

type Rules = NonNullable<Role['rules']>

/** A running `keelson up`, and an administrator's clients of it. */
export interface RunningUp {
  readonly program: Program
  readonly dir: string
  /** Its line of JSON. */
  readonly record: UpRecord
  /** The console's address. */
  readonly address: string
  readonly kube: KubeClient
  readonly store: Client
  /** A new one-time link. */
  readonly newLink: () => Promise<string>
  /** The token of a new service account in `default`, which may do there what `rules` allow. */
  readonly newToken: (name: string, rules?: Rules) => Promise<string>
}

/** Starts `keelson up`, with simulated nodes unless `flags` say otherwise. */
export async function startWithClients(t: Test, flags: readonly string[] = []): Promise<RunningUp> {
  const dir = temporaryDir(t)
  const { program, endpoints, ...record } = await startUp(t, dir, ['--runtime=simulated', ...flags])
  const access = await loadKubeconfig({ file: record.kubeconfig, env: {} })
  const kube = new KubeClient(httpClient({ ...access, name: 'test' }))
  const store = connect({ endpoints })
  t.teardown(() => store.close())
  const newToken = (name: string, rules: Rules = []) => issueToken(kube, name, rules)
  return {
    program,
    dir,
    record,
    address: record.console,
    kube,
    store,
    newToken,
    newLink: () => newLink(dir),
  }
}

/** A new one-time link of the `keelson up` in a directory. */
export async function newLink(dir: string): Promise<string> {
  const reply = await ask(`${dir}/control.sock`, { command: 'console' })
  if (reply === undefined) throw new Error(`keelson up does not run in ${dir}`)
  return (reply.result as ConsoleLink).consoleLink
}

async function issueToken(kube: KubeClient, name: string, rules: Rules): Promise<string> {
  const metadata = { namespace: 'default', name }
  await kube.create(ServiceAccount, { metadata })
  await kube.create(Role, { metadata, rules })
  await kube.create(RoleBinding, {
    metadata,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name },
    subjects: [{ kind: 'ServiceAccount', ...metadata }],
  })
  const path = `/api/v1/namespaces/default/serviceaccounts/${name}/token`
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} }
  const { status } = await kube.api.call('POST', path, request)
  return (status as { token: string }).token
}
