-- The tables and transactions of this package for PostgreSQL, with the same filler for texts. Schema replaces the words with @.
-- The columns w, d, c and o are the numbers of a warehouse, a district, a customer and an order.

-- Sizes and random numbers, as in sizes.go.
create function items() returns int immutable return 100000 / @shrink;
create function customers() returns int immutable return 3000 / @shrink;
create function dice(n int) returns int return floor(random() * n);
create function skewed(span int, n int) returns int
  return ((floor(random() * span)::int | (1 + floor(random() * n)::int)) + 7) % n + 1;
create function shrunk(span int) returns int immutable return span >> floor(log(2, @shrink))::int;
-- other returns another warehouse than w in some percent of the cases.
create function other(w int, percent int) returns int
  return case when dice(100) < percent then (w + dice(@warehouses - 1)) % @warehouses + 1 else w end;

-- The initial rows, as in populate.go.
create table warehouse as select w, 10000::bigint * customers() ytd, repeat('x', 100) text from generate_series(1, @warehouses) w;
create table district as select w, d, 1000::bigint * customers() ytd, customers() + 1 next, text from warehouse, generate_series(1, 10) d;
create table stock as select w, item, 10 + dice(91) quantity, 0 ytd, 0 orders, 0 remote, 100 + dice(9901) price, repeat('x', 360) text
  from warehouse, generate_series(1, items()) item;
create table customer as select w, d, c, case when c <= customers() / 3 then c else skewed(256, customers() / 3) end name,
  -1000::bigint balance, 1000::bigint ytd, 1 payments, 0 deliveries, dice(10) = 0 bad, repeat('x', 600) text
  from district, generate_series(1, customers()) c;
create table history as select w, d, c, 1000 amount, w paid_w, d paid_d, repeat('x', 32) text from customer;
create table orders as select w, d, c o, c, case when c > customers() * 7 / 10 then 0 else 1 end carrier, 5 + dice(11) lines from customer;
create table undelivered as select w, d, o from orders where carrier = 0;
create table line as select w, d, o, n, 1 + dice(items()) item, w supplier, 5 quantity, 0 amount, now() delivered, repeat('x', 24) text
  from orders, generate_series(1, lines) n;
alter table warehouse add primary key (w);
alter table district add primary key (w, d);
alter table stock add primary key (w, item);
alter table customer add primary key (w, d, c);
alter table orders add primary key (w, d, o);
alter table undelivered add primary key (w, d, o);
alter table line add primary key (w, d, o, n);
create index on customer (w, d, name, c);
create index on orders (w, d, c, o);

-- Each transaction takes the terminal's warehouse and district, and draws its other input itself.

-- new_order locks the stock in a fixed order, to avoid deadlocks. An invalid item rolls it back.
create function new_order(_w int, _ int) returns int[] language plpgsql as $$
declare
  _d int := 1 + dice(10); _c int := skewed(shrunk(1024), customers()); _lines int := 5 + dice(11); invalid bool := dice(100) = 0;
  _o int; _n int := 0; _price int; _left int; want record; reply int[];
begin
  perform from warehouse, customer where warehouse.w = _w and (customer.w, d, c) = (_w, _d, _c);
  update district set next = next + 1 where (w, d) = (_w, _d) returning next - 1 into _o;
  insert into orders values (_w, _d, _o, _c, 0, _lines);
  insert into undelivered values (_w, _d, _o);
  for want in select case when invalid and i = _lines then items() + 1 else skewed(shrunk(8192), items()) end item,
      other(_w, 1) w, 1 + dice(10) q
      from generate_series(1, _lines) i order by 1, 2 loop
    update stock set quantity = quantity - want.q + case when quantity - want.q < 10 then 91 else 0 end,
      ytd = ytd + want.q, orders = orders + 1, remote = remote + (want.w <> _w)::int
      where (w, item) = (want.w, want.item) returning price, quantity into strict _price, _left;
    _n := _n + 1; reply := reply || _left;
    insert into line values (_w, _d, _o, _n, want.item, want.w, want.q, want.q * _price, null, repeat('x', 24));
  end loop;
  return reply || _o;
exception when no_data_found then return null;
end $$;

create function some_customer(_w int, _d int) returns int language plpgsql as $$
declare _name int := skewed(256, customers() / 3); namesakes int[];
begin
  if dice(100) >= 60 then return skewed(shrunk(1024), customers()); end if;
  namesakes := array(select c from customer where (w, d, name) = (_w, _d, _name) order by c);
  return namesakes[(cardinality(namesakes) + 1) / 2];
end $$;

create function payment(_w int, _ int) returns customer language plpgsql as $$
declare
  _d int := 1 + dice(10); cw int := other(_w, 15); cd int := case when cw = _w then _d else 1 + dice(10) end;
  _c int := some_customer(cw, cd); amount int := 100 + dice(499901); reply customer;
begin
  update district set ytd = ytd + amount where (w, d) = (_w, _d);
  update customer set balance = balance - amount, ytd = ytd + amount, payments = payments + 1,
    text = case when bad then left(amount || text, 600) else text end where (w, d, c) = (cw, cd, _c) returning * into reply;
  insert into history values (cw, cd, _c, amount, _w, _d, repeat('x', 32));
  update warehouse set ytd = ytd + amount where w = _w;
  return reply;
end $$;

create function order_status(_w int, _ int) returns public.line[] language plpgsql as $$
declare _d int := 1 + dice(10); _c int := some_customer(_w, _d); _o int;
begin
  perform balance from customer where (w, d, c) = (_w, _d, _c);
  select o into _o from orders where (w, d, c) = (_w, _d, _c) order by o desc limit 1;
  return array(select line from line where (w, d, o) = (_w, _d, _o));
end $$;

create function delivery(_w int, _ int) returns int[] language plpgsql as $$
declare _o int; _c int; total bigint; reply int[];
begin
  for _d in 1..10 loop
    select o into _o from undelivered where (w, d) = (_w, _d) order by o limit 1 for update;
    continue when not found;
    delete from undelivered where (w, d, o) = (_w, _d, _o);
    update orders set carrier = 1 + dice(10) where (w, d, o) = (_w, _d, _o) returning c into _c;
    with l as (update line set delivered = now() where (w, d, o) = (_w, _d, _o) returning amount) select sum(amount) into total from l;
    update customer set balance = balance + total, deliveries = deliveries + 1 where (w, d, c) = (_w, _d, _c);
    reply := reply || _o;
  end loop;
  return reply;
end $$;

create function stock_level(_w int, _d int) returns bigint language plpgsql as $$
declare _next int := (select next from district where (w, d) = (_w, _d)); threshold int := 10 + dice(11);
begin
  return (select count(*) from stock where w = _w and quantity < threshold
    and item = any(array(select item from line where (w, d) = (_w, _d) and o >= _next - 20 and o < _next)));
end $$;

-- The consistency conditions 1 to 4.
create view inconsistent as
  select w from warehouse x where ytd <> (select sum(ytd) from district where w = x.w)
  union all select w from district x where next - 1 <> (select max(o) from orders where (w, d) = (x.w, x.d))
    or (select max(o) <> next - 1 or max(o) - min(o) + 1 <> count(*) from undelivered where (w, d) = (x.w, x.d))
    or (select sum(lines) from orders where (w, d) = (x.w, x.d)) <> (select count(*) from line where (w, d) = (x.w, x.d));
