/** The calls that go to the store. */
export interface StoreCalls {}
