import { NetworkError } from '../../../base/index.ts'
import type {
  RaftPeerLinkState,
  MemberNetwork,
  RaftPeerHandler,
  RaftPeerLink,
} from '../../../base/index.ts'
import type { SimNetworkFabric } from './sim-network-fabric.ts'
import type { SimProcessRun } from '../sim-process-run.ts'
import { SimRaftPeerLink } from './sim-raft-peer-link.ts'

/** The simulated network as one run of a process sees it. */
export class SimNetwork implements MemberNetwork {
  readonly #fabric: SimNetworkFabric
  readonly #life: SimProcessRun

  constructor(fabric: SimNetworkFabric, life: SimProcessRun) {
    this.#fabric = fabric
    this.#life = life
  }

  serve(urls: readonly string[], handler: RaftPeerHandler): Promise<{ close(): Promise<void> }> {
    const listener = this.#fabric.listen(this.#life, urls, handler)
    if (listener === undefined) {
      const message = `an address is in use: one of ${urls.join(', ')}`
      return Promise.reject(new NetworkError('addressInUse', message))
    }
    const close = (): Promise<void> => {
      this.#fabric.unlisten(listener)
      return Promise.resolve()
    }
    return Promise.resolve({ close })
  }

  connect(
    urls: readonly string[],
    onState: (state: RaftPeerLinkState) => void,
    onFrame?: (frame: Uint8Array) => void,
  ): RaftPeerLink {
    return new SimRaftPeerLink(this.#fabric, this.#life, urls, onState, onFrame)
  }
}
