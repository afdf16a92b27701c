import { availableParallelism } from 'node:os'
import { setTimeout as wait } from 'node:timers/promises'
import { transact } from '../../../src/kube/network/nft.ts'
import { ChaosMachineCluster } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { Shop } from '../../e2e/machines/shop.ts'
import type { Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { atMost } from '../marks.ts'
import type { ClusterBench } from './compare.ts'

const SUSPICION = /a peer is (?!trusted|unattended)/
const MOVE = /(took|released) an address/
const LOSS = 'type filter hook forward priority 0; numgen random mod 100 < 5 drop;'
const SPIN = 'for _ in $(seq $1); do timeout $2 sh -c "while :; do :; done" & done; wait'

/** `npm run bench -- --calm`. */
export const CALM: ClusterBench = {
  method:
    'The machines of --failover, without a fault. Each runs a busy loop for each core, and the ' +
    "LAN drops 5 % of the frames between them. The counts are those of the agents' logs.",
  cases: [
    {
      name: 'busy cores and lost packets',
      members: 3,
      keys: KEYS,
      marks: { suspicions: atMost(0), moves: atMost(0) },
    },
  ],
  async measure(_, minutes, progress) {
    const site = await ChaosMachineCluster.open()
    try {
      const shop = await Shop.start(site, progress)
      await wait(5000)
      const before = new Set(shop.logged(/./))
      const count = (pattern: RegExp) =>
        shop.logged(pattern).filter((one) => !before.has(one)).length
      await transact([`table bridge loss { chain forward { ${LOSS} }; }`], site.lan.enter)
      let figures: Figures = {}
      for (let minute = 1; minute <= minutes; minute++) {
        await Promise.all(
          site.hosts.map((one) => one.shell(SPIN, `${availableParallelism()}`, '60')),
        )
        figures = { suspicions: count(SUSPICION), moves: count(MOVE) }
        progress(`minute ${minute} of ${minutes}: ${JSON.stringify(figures)}`)
      }
      await shop.steady()
      return [figures]
    } finally {
      await site.close()
    }
  },
}
