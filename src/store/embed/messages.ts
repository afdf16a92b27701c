import type { MessagePort } from 'node:worker_threads'
import type { LogFields } from '../../base/index.ts'
import type { GivenSettingTexts } from '../../base/settings/setting.ts'
import type { EmbedErrorCode } from './error.ts'
import type { EmbedLog } from './options.ts'

/** The `workerData` of a member's thread. */
export interface MemberThreadSetup {
  readonly given: GivenSettingTexts
  readonly hasLog: boolean
}

/** From the program to the member's thread. */
export type MemberThreadRequest =
  { readonly type: 'connect'; readonly port: MessagePort } | { readonly type: 'stop' }

/** From the member's thread to the program. The thread ends after `failed`. */
export type MemberThreadReport =
  | { readonly type: 'ready'; readonly clientUrls: readonly string[] }
  | {
      readonly type: 'log'
      readonly level: keyof EmbedLog
      readonly message: string
      readonly fields: LogFields
    }
  | {
      readonly type: 'failed'
      readonly code: EmbedErrorCode
      readonly message: string
      readonly options: ErrorOptions
    }
