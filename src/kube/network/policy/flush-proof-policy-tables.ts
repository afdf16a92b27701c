import { NftTableOwnerProcess } from '../nft-table-owner-process.ts'
import type { NodeNetworkPolicyRules } from './model.ts'
import { policySteps } from './network-policy-tables.ts'

/** The start of the copy's name. The agent's pid and a number follow. */
export const OWNED_NAME = 'keelson-owned'

/**
 * A copy of the tables for network policies that a flush of the firewall leaves in force. It ends
 * with the agent, whereas the originals outlive the agent but not a flush. A packet must pass both.
 */
export class FlushProofPolicyTables {
  readonly #stateDir: string
  readonly #onLost: () => void
  #held: { readonly owner: NftTableOwnerProcess; readonly text: string } | undefined
  #count = 0

  /** `onLost` is called when another program has ended the copy's owner. */
  constructor(stateDir: string, onLost: () => void) {
    this.#stateDir = stateDir
    this.#onLost = onLost
  }

  /**
   * Makes the new copy before it drops the old one. Without a policy there is none. After a failure
   * there is none either, because the old one would keep denying what is allowed now.
   */
  async replace(stacks: readonly NodeNetworkPolicyRules[]): Promise<void> {
    if (stacks.every(({ isOpen }) => isOpen)) return this.drop()
    const text = policySteps(OWNED_NAME, stacks).join('\n')
    if (text === this.#held?.text) return
    const name = `${OWNED_NAME}-${process.pid}-${++this.#count}`
    let owner: NftTableOwnerProcess
    try {
      owner = await NftTableOwnerProcess.start(this.#stateDir, policySteps(name, stacks))
    } finally {
      await this.drop()
    }
    this.#held = { owner, text }
    void owner.ended.then(() => {
      if (this.#held?.owner !== owner) return
      this.#held = undefined
      this.#onLost()
    })
  }

  /** Resolves when the kernel has deleted the copy. */
  async drop(): Promise<void> {
    const held = this.#held
    this.#held = undefined
    await held?.owner.stop()
  }
}
