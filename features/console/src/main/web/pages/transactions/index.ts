import { ArrowRightLeft } from "lucide-static";
import { registerPage } from "../../ui";
import { TransactionsPage } from "./TransactionsPage";

registerPage({
  path: "transactions",
  title: "Transactions",
  group: "Data",
  order: 40,
  icon: ArrowRightLeft,
  component: TransactionsPage,
});
