import { join, resolve } from 'node:path'
import { assert, SILENT_LOG } from '../../../base/index.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { ApiCertificateAuthority } from '../../../kube/pki/api-certificate-authority.ts'
import { stderrLog } from '../../../os/index.ts'
import type {
  TestClusterAddresses,
  AppliedObject,
  TestClusterCalls,
  TestClusterSettings,
  TestManifestSource,
} from '../protocol/index.ts'
import { applyManifests } from './apply.ts'
import { startKubernetes } from './kubernetes.ts'
import { readDefinitions, readManifests } from './read-manifests.ts'
import { TestEtcdCluster } from './test-store.ts'

/** Both halves of a test's cluster, behind the calls of the protocol. */
export class ServedTestCluster implements TestClusterCalls {
  #store: TestEtcdCluster | undefined
  #client: KubeClient | undefined
  #faults: Promise<unknown> = Promise.resolve()

  async start(settings: TestClusterSettings): Promise<TestClusterAddresses> {
    const { members, nodes, controllers, dataDir } = settings
    const definitions = settings.crds.flatMap(readDefinitions)
    const log = settings.verbose ? stderrLog('keelson') : SILENT_LOG
    const store = (this.#store = new TestEtcdCluster(members, dataDir, log))
    const [keys] = await Promise.all([
      dataDir
        ? ApiCertificateAuthority.openAll(join(dataDir, 'object-keys'))
        : ApiCertificateAuthority.createAll(),
      store.start(),
    ])
    const kubeconfig = resolve('kubeconfig')
    const options = { storeUrls: store.trustedUrls, kubeconfig, keys, nodes, controllers }
    this.#client = await startKubernetes(options, log)
    await applyManifests(this.#client, definitions)
    return { kubeconfig, members: store.members }
  }

  apply(sources: readonly TestManifestSource[]): Promise<readonly AppliedObject[]> {
    assert(this.#client !== undefined, 'the cluster has started')
    return applyManifests(this.#client, sources.flatMap(readManifests))
  }

  leader(): Promise<string | undefined> {
    return this.#inTurn((store) => store.leader())
  }

  kill(name?: string): Promise<string> {
    return this.#inTurn((store) => store.kill(name))
  }

  restart(name?: string): Promise<void> {
    return this.#inTurn((store) => store.restart(name))
  }

  isolate(name?: string): Promise<string> {
    return this.#inTurn((store) => store.isolate(name))
  }

  heal(name?: string): Promise<void> {
    return this.#inTurn((store) => store.heal(name))
  }

  /** Closes what is on disk. All else ends with the process. */
  async close(): Promise<void> {
    await this.#store?.close()
  }

  /** Faults run one at a time, so that each sees the leader that the last one left. */
  #inTurn<Result>(act: (store: TestEtcdCluster) => Promise<Result>): Promise<Result> {
    const store = this.#store
    assert(store !== undefined, 'the cluster has started')
    const done = this.#faults.then(() => act(store))
    this.#faults = done.catch(() => undefined)
    return done
  }
}
