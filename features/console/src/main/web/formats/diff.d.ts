// The package `diff` has no types of its own.
declare module "diff" {
  /** Undefined if the arrays differ in more than `maxEditLength` elements. */
  export function diffArrays<T>(
    before: T[],
    after: T[],
    options: { maxEditLength: number },
  ): { value: T[]; added?: boolean; removed?: boolean }[] | undefined;
}
