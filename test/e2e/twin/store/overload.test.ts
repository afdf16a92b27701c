import { testScenario } from '../short-forms.ts'
import { OVERLOAD } from './overload.ts'

// Short forms run side by side, and one store's flood would take the other's processors.
testScenario(OVERLOAD, true)
