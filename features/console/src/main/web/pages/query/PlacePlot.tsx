export interface Place {
  name: string;
  lat: number;
  lon: number;
}

const WIDTH = 1000;
const HEIGHT = 320;
const LEAST_DEGREES = 0.002;

/** Round values between two bounds, about `gap` apart. */
function ticks(from: number, to: number, gap: number): number[] {
  const power = 10 ** Math.floor(Math.log10(gap));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= gap) ?? 10);
  const first = Math.ceil(from / step);
  return Array.from({ length: Math.floor(to / step) - first + 1 }, (_, at) => Number(((first + at) * step).toFixed(6)));
}

function extent(values: number[]): [middle: number, size: number] {
  const least = Math.min(...values);
  const most = Math.max(...values);
  return [(least + most) / 2, Math.max(most - least, LEAST_DEGREES)];
}

/** Places on a grid of degrees. It has no map, because the console calls no other host. */
export function PlacePlot({ places }: { places: Place[] }) {
  const [lat, height] = extent(places.map((place) => place.lat));
  const [lon, width] = extent(places.map((place) => place.lon));
  const narrowing = Math.max(0.1, Math.cos((lat * Math.PI) / 180));
  const up = 0.82 * Math.min(HEIGHT / height, WIDTH / width / narrowing);
  const right = up * narrowing;
  const x = (degrees: number) => WIDTH / 2 + (degrees - lon) * right;
  const y = (degrees: number) => HEIGHT / 2 - (degrees - lat) * up;
  const dot = (place: Place, at: number) => (
    <circle key={at} cx={x(place.lon)} cy={y(place.lat)} r={4}>
      <title>{`${place.name}: ${place.lat}, ${place.lon}`}</title>
    </circle>
  );
  return (
    <svg className="query-plot" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="img" aria-label="The places of the hits">
      {ticks(Math.max(-180, lon - (0.44 * WIDTH) / right), Math.min(180, lon + (0.44 * WIDTH) / right), 80 / right).map(
        (tick) => (
          <g key={tick}>
            <line x1={x(tick)} x2={x(tick)} y2={HEIGHT} />
            <text x={x(tick) + 4} y={HEIGHT - 4}>{`${Math.abs(tick)}° ${tick < 0 ? "W" : "E"}`}</text>
          </g>
        ),
      )}
      {ticks(Math.max(-90, lat - (0.44 * HEIGHT) / up), Math.min(90, lat + (0.44 * HEIGHT) / up), 50 / up).map(
        (tick) => (
          <g key={tick}>
            <line y1={y(tick)} y2={y(tick)} x2={WIDTH} />
            <text y={y(tick) - 4}>{`${Math.abs(tick)}° ${tick < 0 ? "S" : "N"}`}</text>
          </g>
        ),
      )}
      {places.map(dot)}
    </svg>
  );
}
