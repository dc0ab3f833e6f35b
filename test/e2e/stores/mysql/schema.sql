CREATE TABLE `seen` (`reading` int PRIMARY KEY) ENGINE=InnoDB;
CREATE TABLE `totals` (`count` int NOT NULL);
CREATE TABLE `entries` (
  `id` int AUTO_INCREMENT PRIMARY KEY,
  `reading` varchar(40) NOT NULL,
  `celsius` varchar(40),
  `created_at` timestamp(3) DEFAULT CURRENT_TIMESTAMP(3)
);
INSERT INTO `totals` VALUES (0);
