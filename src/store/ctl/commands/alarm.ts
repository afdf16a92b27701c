import {
  AlarmAction,
  AlarmType,
  method,
  type AlarmMember,
  type AlarmResponse,
} from '../../../proto/index.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { badArguments } from '../ctl-error.ts'
import { enumName, headerFields, idText, wireView, type CtlResponseView } from '../output/view.ts'

const alarmMethod = method('etcdserverpb.Maintenance', 'Alarm')

const listCommand = command('list', {
  about: 'Lists all alarms',
  run: async ({ args, ctl }) => {
    if (args.length > 0) throw badArguments('alarm list command accepts no arguments')
    const reply = await ctl.call(alarmMethod, {}, { kind: 'read' })
    await ctl.show(alarmView(reply, ctl.globals.hex))
  },
})

const disarmCommand = command('disarm', {
  about: 'Disarms all alarms',
  run: async ({ args, ctl }) => {
    if (args.length > 0) throw badArguments('alarm disarm command accepts no arguments')
    const { alarms: active } = await ctl.call(alarmMethod, {}, { kind: 'read' })
    const alarms: AlarmMember[] = []
    for (const { memberID, alarm } of active) {
      const request = { action: AlarmAction.DEACTIVATE, memberID, alarm }
      alarms.push(...(await ctl.call(alarmMethod, request, { kind: 'repeatable' })).alarms)
    }
    await ctl.show(alarmView({ header: undefined, alarms }, ctl.globals.hex))
  },
})

function alarmView(reply: AlarmResponse, hex: boolean): CtlResponseView {
  const { header, alarms } = reply
  return {
    ...wireView('etcdserverpb.AlarmResponse', reply),
    simple: () =>
      alarms.map(
        ({ memberID, alarm }) => `memberID:${memberID} alarm:${enumName(AlarmType, alarm)}`,
      ),
    fields: () => [
      ...headerFields(header, hex),
      ...alarms.flatMap(({ memberID, alarm }) => [
        `"MemberID" : ${idText(memberID, hex)}`,
        `"AlarmType" : ${enumName(AlarmType, alarm)}`,
        '',
      ]),
    ],
  }
}

/** `alarm`: lists and clears alarms. */
export const alarmCommand: CtlCommand = commandGroup(
  'alarm',
  "Lists or disarms the store's alarms",
  [disarmCommand, listCommand],
)
