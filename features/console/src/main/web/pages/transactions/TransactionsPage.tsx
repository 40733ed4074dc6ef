import { Page } from "../../ui";
import { OpenTransactions } from "./OpenTransactions";
import { TransactionForm } from "./TransactionForm";
import "./transactions.css";

export function TransactionsPage() {
  return (
    <Page
      title="Transactions"
      description="Changes of several keys or keyspaces that take effect completely or not at all."
    >
      <OpenTransactions />
      <TransactionForm />
    </Page>
  );
}
