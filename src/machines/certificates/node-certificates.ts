// The one way in which a node of `init`, `join` or `up` gets and renews its two certificates.
import { X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import {
  BACKDATE_MS,
  NODE_USER_PREFIX,
  NODES_GROUP,
} from '../../kube/api/objects/credentials/signing-requests.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import type { KubeClientDeps } from '../../kube/client/deps.ts'
import type {
  ApiCertificateAuthority,
  PemCertAndKey,
} from '../../kube/pki/api-certificate-authority.ts'
import { replaceFile } from '../../os/index.ts'
import type { ResolvedAgentSettings } from '../agent/real-node.ts'
import { FILES, readCa, readPair, writePair } from '../layout/machine-dir.ts'
import type { MachineRecord } from '../layout/machine.ts'
import { expiryOf, isTimely, keepCertificate } from './renewal.ts'
import { CaRotationFollower } from './follower.ts'

type NodeCertificatePurpose = 'client' | 'serving'
type NodeCertificateOwner = Pick<MachineRecord, 'dir' | 'name' | 'ip'>
type NodeKeyPairs = {
  client: PemCertAndKey
  serving: PemCertAndKey | undefined
  previous: PemCertAndKey | undefined
}

const PURPOSES: readonly NodeCertificatePurpose[] = ['client', 'serving']

/** The certificates in a machine's directory, as its agent uses them. */
export class NodeCertificates {
  readonly rotation: CaRotationFollower
  readonly #machine: MachineRecord
  /** The node runs without a serving certificate while that awaits approval, as a kubelet does. */
  readonly #pairs: NodeKeyPairs
  /** The client certificate in use. */
  #shown: PemCertAndKey
  #announce = (): void => {}

  private constructor(machine: MachineRecord, ca: string, pairs: NodeKeyPairs) {
    this.#machine = machine
    this.#pairs = pairs
    this.#shown = usableClient(pairs)
    this.rotation = new CaRotationFollower(machine, ca)
    this.rotation.onChange(() => this.#announce())
  }

  /** Rejects if the machine has not joined. */
  static async open(machine: MachineRecord): Promise<NodeCertificates> {
    const { dir, ip } = machine
    const ca = await readCa(dir)
    const client = await readPair(join(dir, FILES.client))
    if (ca === undefined || client === undefined) throw new Error(`${dir} has no certificates`)
    const stored = await readPair(join(dir, FILES.serving))
    const serving = stored && new X509Certificate(stored.cert).checkIP(ip) ? stored : undefined
    const previous = await readPair(join(dir, FILES.previousClient)).catch(() => undefined)
    return new NodeCertificates(machine, ca, { client, serving, previous })
  }

  /** Each new connection gets the newest client certificate. */
  access(url: string): ApiServerConnectionConfig {
    const credentials = { get: async () => ({ ...this.#shown, ca: this.rotation.ca }) }
    return { url, ca: this.rotation.ca, credentials }
  }

  /** What the agent's API serves, now and after each change. `given` takes precedence. */
  serving(
    given: Partial<ResolvedAgentSettings['tls']> = {},
  ): Pick<ResolvedAgentSettings, 'tls' | 'onCertificate'> {
    const current = (): ResolvedAgentSettings['tls'] => {
      const { serving } = this.#pairs
      return { ...(serving && this.rotation.withBridge(serving)), ca: this.rotation.ca, ...given }
    }
    return {
      tls: current(),
      onCertificate: (listener) => {
        this.#announce = () => listener(current())
        this.#announce()
      },
    }
  }

  /** Renews both until the signal aborts: with the CA in `keysDir`, or else by signing requests. */
  async keep(deps: KubeClientDeps, keysDir: string | undefined): Promise<void> {
    const machine = this.#machine
    const choose = (): void => void (this.#shown = usableClient(this.#pairs))
    deps.clock.onStep?.(choose, deps.signal)
    const obtain = async (purpose: NodeCertificatePurpose): Promise<PemCertAndKey> => {
      if (keysDir !== undefined) return issue(await openAuthority(keysDir), machine, purpose)
      const { requestCertificate } = await import('./signing-request.ts')
      return requestCertificate(deps, machine.name, hostsOf(machine, purpose))
    }
    const keepOne = (purpose: NodeCertificatePurpose): Promise<void> =>
      keepCertificate(deps, {
        file: join(machine.dir, FILES[purpose]),
        previousFile: purpose === 'client' ? join(machine.dir, FILES.previousClient) : undefined,
        current: this.#pairs[purpose],
        obtain: () => obtain(purpose),
        use: (pair) => {
          if (purpose === 'client') this.#pairs.previous = this.#pairs.client
          this.#pairs[purpose] = pair
          choose()
          if (purpose === 'serving') this.#announce()
        },
        rotation: this.rotation,
      })
    await Promise.all(PURPOSES.map(keepOne))
  }
}

/** A node that has renewed while all clocks were wrong needs the earlier one to ask again. */
function usableClient({ client, previous = client }: NodeKeyPairs): PemCertAndKey {
  return [client, previous].find((pair) => isTimely(pair, Date.now())) ?? client
}

/** Issues the client certificate of a member's node, unless it has a valid one. */
export async function ensureOwnCertificate(machine: MachineRecord): Promise<void> {
  const file = join(machine.dir, FILES.client)
  const stored = await readPair(file)
  if (stored !== undefined && expiryOf(stored) > Date.now()) return
  const authority = await openAuthority(join(machine.dir, FILES.keys))
  await writePair(file, await issue(authority, machine, 'client'))
}

/** Gives a node's directory the CA of `keysDir` and two new certificates, in place of a join. */
export async function certifyNode(node: NodeCertificateOwner, keysDir: string): Promise<void> {
  const authority = await openAuthority(keysDir)
  await Promise.all([
    replaceFile(join(node.dir, FILES.ca), Buffer.from(authority.cert)),
    ...PURPOSES.map(async (purpose) => {
      await writePair(join(node.dir, FILES[purpose]), await issue(authority, node, purpose))
    }),
  ])
}

/** Loaded late: a node whose certificates are valid needs no X.509 library. */
async function openAuthority(keysDir: string): Promise<ApiCertificateAuthority> {
  return (await import('../../kube/pki/api-certificate-authority.ts')).ApiCertificateAuthority.open(
    keysDir,
  )
}

function issue(
  authority: ApiCertificateAuthority,
  node: NodeCertificateOwner,
  purpose: NodeCertificatePurpose,
): Promise<PemCertAndKey> {
  return authority.issue({
    name: NODE_USER_PREFIX + node.name,
    groups: [NODES_GROUP],
    hosts: hostsOf(node, purpose),
    // An older API server tells by the start of a certificate whether it is older than a removal.
    earlierMs: BACKDATE_MS,
  })
}

function hostsOf(
  { name, ip }: NodeCertificateOwner,
  purpose: NodeCertificatePurpose,
): readonly string[] {
  return purpose === 'serving' ? [name, ip] : []
}
