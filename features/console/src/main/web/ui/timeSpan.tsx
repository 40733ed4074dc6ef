import { useParam } from "./address";
import { Segmented } from "./controls";

const SPANS = [
  { value: "5m", label: "5 min", seconds: 300 },
  { value: "1h", label: "1 h", seconds: 3600 },
  { value: "6h", label: "6 h", seconds: 21_600 },
];

function useChoice() {
  const [chosen, choose] = useParam("window", SPANS[0].value);
  return [SPANS.find(({ value }) => value === chosen) ?? SPANS[0], choose] as const;
}

/** The seconds that the charts of a page show. */
export function useTimeSpan(): number {
  return useChoice()[0].seconds;
}

export function TimeSpanChoice() {
  const [shown, choose] = useChoice();
  return <Segmented label="Time span of the charts" options={SPANS} value={shown.value} onChange={choose} />;
}
