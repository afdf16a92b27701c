import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { kubeconfigText } from '../../kube/control-plane/kubeconfig-text.ts'
import {
  nodeKubeconfig,
  type NodeKubeconfigOptions,
} from '../../kube/control-plane/node-kubeconfig.ts'
import type { ApiCertificateSubject } from '../../kube/pki/index.ts'
import { UP_FILES } from '../layout/installed-dir.ts'
import { noteIssuedUser } from '../layout/issued-users.ts'
import { MEMBER_FILES } from '../../store/process/enclosing-dirs.ts'

/** The directory of `keelson up` or `init`, and what replaces its keys and its server. */
interface KubeconfigSourceOptions {
  readonly dataDir: string
  readonly objectKeysDir?: string
  readonly server?: string
}

/** The text of a kubeconfig for a user. */
export async function issueForUser(
  subject: ApiCertificateSubject,
  issuer: KubeconfigSourceOptions,
): Promise<string> {
  const { dataDir, objectKeysDir } = issuer
  const layout = existsSync(join(dataDir, MEMBER_FILES.kubeconfig)) ? MEMBER_FILES : UP_FILES
  const server = issuer.server ?? (await serverIn(dataDir, layout.kubeconfig))
  const keysDir = objectKeysDir ?? join(dataDir, layout.keys)
  checkKeysDir(keysDir, server)
  const text = await kubeconfigText(keysDir, server, subject)
  if (objectKeysDir === undefined) await noteIssuedUser(dataDir, subject.name)
  return text
}

/** The text of a kubeconfig for a node on another machine. */
export async function issueForNode(node: NodeKubeconfigOptions): Promise<string> {
  checkKeysDir(node.keysDir, node.server)
  return nodeKubeconfig(node)
}

/** Throws unless the directory has a CA. A mistyped one would get a new CA that nothing trusts. */
function checkKeysDir(keysDir: string, server: string): void {
  if (existsSync(join(keysDir, 'ca.crt'))) return
  const advice = `the API server creates it on its first request: curl -k ${server}/version`
  throw new Error(`${keysDir} has no ca.crt; ${advice}`)
}

async function serverIn(dataDir: string, kubeconfig: string): Promise<string> {
  const text = await readFile(join(dataDir, kubeconfig), 'utf8').catch(() => '')
  const [, server] = /server: (https:\S+)/.exec(text) ?? []
  if (server !== undefined) return server
  const advice = 'pass --data-dir, or --object-keys-dir and --server'
  throw new Error(
    `${dataDir} holds no Kubernetes cluster that keelson up or keelson init created; ${advice}`,
  )
}
