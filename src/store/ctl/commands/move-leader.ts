import { method } from '../../../proto/index.ts'
import { command } from '../command.ts'
import { badArguments, onlyArgument } from '../ctl-error.ts'
import { readMember } from '../args/lease-id.ts'
import { wireView } from '../output/view.ts'

const statusMethod = method('etcdserverpb.Maintenance', 'Status')
const moveMethod = method('etcdserverpb.Maintenance', 'MoveLeader')

/** `move-leader`: hands leadership to another member. */
export const moveLeaderCommand = command('move-leader', {
  usage: '<transferee-member-id>',
  about: 'Transfers leadership to another etcd cluster member.',
  run: async ({ args, ctl }) => {
    const given = onlyArgument(args, 'move-leader command needs 1 argument')
    const targetID = readMember(given, '')
    const endpoints = await ctl.endpoints()
    for (const endpoint of endpoints) {
      const { leader, header } = await ctl.call(statusMethod, {}, { endpoint, kind: 'read' })
      if (leader !== header?.memberId) continue
      const reply = await ctl.call(moveMethod, { targetID }, { endpoint })
      const [from, to] = [leader, targetID].map((id) => id.toString(16))
      return ctl.show({
        ...wireView('etcdserverpb.MoveLeaderResponse', reply),
        simple: () => [`Leadership transferred from ${from} to ${to}`],
      })
    }
    throw badArguments(`no leader endpoint given at [${endpoints.join(' ')}]`)
  },
})
